package verify

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"chaosctl/internal/input/storedfile"
	"chaosctl/reports"
)

// document is a JSON object of unknown origin. Numbers are json.Number values.
type document map[string]any

// readDocument reads a file that must hold exactly one JSON object. The error wraps fs.ErrNotExist if there is no file.
func readDocument(dir, name string) (document, error) {
	text, err := reports.ReadText(dir, name)
	if err != nil {
		return nil, err
	}
	switch err := reports.CheckJSON(text); {
	case errors.Is(err, reports.ErrNotJSON):
		return nil, fmt.Errorf("%w%s", reports.ErrNotJSON, describeLog(text))
	case err != nil:
		return nil, err
	}
	if text, err = storedfile.Document(text); err != nil {
		return nil, err
	}
	var value any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&value); err != nil {
		return nil, err
	}
	object, ok := value.(map[string]any)
	if !ok {
		return nil, errors.New("the file is not a JSON object")
	}
	return object, nil
}

// describeLog describes the totals that a log contains. They explain a failure, but are no evidence for a pass.
func describeLog(text []byte) string {
	description := ""
	for rest := text; ; {
		start := bytes.Index(rest, []byte("\n{"))
		if start < 0 {
			return description
		}
		rest = rest[start+1:]
		var object map[string]any
		decoder := json.NewDecoder(bytes.NewReader(rest))
		decoder.UseNumber()
		switch err := decoder.Decode(&object); {
		case errors.Is(err, io.ErrUnexpectedEOF): // the rest of the file is one incomplete object
			return description
		case err != nil:
			continue
		}
		rest = rest[decoder.InputOffset():]
		d := document(object)
		ok, hasOK := d.number("total_ok")
		writes, hasWrites := d.number("total_writes")
		if hasOK && hasWrites {
			description = fmt.Sprintf(", but a log, which says that %v of %v writes were acknowledged", ok, writes)
		}
	}
}

// get returns the value at a path of keys, or nil.
func (d document) get(path ...string) any {
	var value any = map[string]any(d)
	for _, key := range path {
		object, ok := value.(map[string]any)
		if !ok {
			return nil
		}
		value = object[key]
	}
	return value
}

// number returns a number, which some programs wrote as a string. It reports whether the number is known.
func (d document) number(path ...string) (float64, bool) { return parseNumber(d.get(path...)) }

func parseNumber(value any) (float64, bool) {
	var text string
	switch value := value.(type) {
	case json.Number:
		text = value.String()
	case string:
		text = strings.TrimSpace(value)
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || !(n >= 0 && n < 1e15) { // NaN is neither
		return 0, false
	}
	return n, true
}

// isFormer reports whether a result is one of the earlier harness, which read only one page of rows.
func (d document) isFormer() bool { return d.get("verdict") == nil }

// text returns a string or the digits of a number, or "".
func (d document) text(path ...string) string {
	switch value := d.get(path...).(type) {
	case string:
		return value
	case json.Number:
		return value.String()
	}
	return ""
}

// texts returns the strings of a list that are not empty. It reports whether there is a list.
func (d document) texts(path ...string) (texts []string, found bool) {
	list, found := d.get(path...).([]any)
	return nonEmptyTexts(list), found
}

func nonEmptyTexts(list []any) []string {
	var texts []string
	for _, value := range list {
		text, ok := value.(string)
		if !ok {
			text = fmt.Sprint(value)
		}
		if strings.TrimSpace(text) != "" {
			texts = append(texts, text)
		}
	}
	return texts
}

// object returns an object, or nil.
func (d document) object(path ...string) document {
	object, _ := d.get(path...).(map[string]any)
	return object
}

// objects returns the objects of a list.
func (d document) objects(path ...string) []document {
	list, _ := d.get(path...).([]any)
	var objects []document
	for _, value := range list {
		if object, ok := value.(map[string]any); ok {
			objects = append(objects, object)
		}
	}
	return objects
}

func exists(dir, name string) bool {
	_, err := os.Lstat(filepath.Join(dir, name))
	return !errors.Is(err, fs.ErrNotExist)
}
