package transfer

import (
	"encoding/json"
	"errors"
	"fmt"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

// exportedLinks are the links of an export.
type exportedLinks struct {
	valid     []memory.Link // by their syntax
	malformed []*service.BatchError
}

// add parses a list of links.
func (e *exportedLinks) add(list json.RawMessage) {
	var texts []json.RawMessage
	if json.Unmarshal(list, &texts) != nil {
		e.malformed = append(e.malformed, &service.BatchError{Label: "links", Err: errors.New("they must be a list")})
	}
	for i, text := range texts {
		var l memory.Link
		if json.Unmarshal(text, &l) != nil || l.SourceID == "" || l.TargetID == "" || l.Relation == "" {
			e.malformed = append(e.malformed, &service.BatchError{
				Label: fmt.Sprintf("link %d", i+1), Err: errors.New("it must be an object with the strings source_id, target_id and relation"),
			})
			continue
		}
		e.valid = append(e.valid, l)
	}
}
