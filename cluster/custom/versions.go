package custom

import (
	"fmt"
	"strconv"
)

// version returns the version of the row in an answer, or 0 if the operation has none.
func (o *Operation) version(a answer) (int64, error) {
	if o.Version == "" {
		return 0, nil
	}
	found, err := find(o.Version, a)
	if err != nil {
		return 0, err
	}
	if len(found) == 1 {
		if version, err := strconv.ParseInt(toText(found[0]), 10, 64); err == nil && version >= 0 {
			return version, nil
		}
	}
	return 0, fmt.Errorf("version: %s must find one whole number from 0 to 2^63-1 in %.100q", o.Version, a.text)
}

// rowVersion is version for an element of a list.
func (o *Operation) rowVersion(row any) (int64, error) {
	if o.Version == "" {
		return 0, nil
	}
	return o.version(answer{text: toText(row)})
}
