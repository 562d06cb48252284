package describe

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"chaosctl/cluster/system"
	"chaosctl/internal/input/yamlfile"
)

// Limits of one list of known failures.
const (
	maxKnown     = 200
	maxKnownText = 1000 // bytes of a signature or a note
)

// knownFailure is system.KnownFailure in a file.
type knownFailure struct {
	Signature string   `yaml:"signature"`
	Note      string   `yaml:"note"`
	Faults    []string `yaml:"faults"`

	Disk      string `yaml:"disk"`
	Writes    string `yaml:"writes"`
	Operation string `yaml:"operation"`
	Request   string `yaml:"request"`
	Role      string `yaml:"role"`
}

type knownList []system.KnownFailure

// ParseKnown reads a file with known failures: a list, with or without the key known. It may be empty, as after the last fix.
func ParseKnown(text string) ([]system.KnownFailure, error) {
	root, err := yamlfile.Parse(text, "list of known failures")
	if err != nil || root == nil {
		return nil, err
	}
	var file struct {
		Known knownList `yaml:"known"`
	}
	var target any = &file
	if root.Type() != ast.MappingType {
		target = &file.Known
	}
	_, err = decodeFile(text, target, "")
	return file.Known, err
}

func decodeKnown(d *decoder, path string, node ast.Node) (all knownList) {
	if node.Type() == ast.NullType { // the last entry was removed
		return nil
	}
	sequence, isSequence := node.(*ast.SequenceNode)
	if !isSequence || len(sequence.Values) > maxKnown {
		d.add(path, `it must be a list of up to %d entries, each beginning with "- signature:"; paste the lines that a result prints`, maxKnown)
		return nil
	}
	for i, element := range sequence.Values {
		name := fmt.Sprint("known.", i+1)
		at := sequence.Start.Position
		if i < len(sequence.Entries) && sequence.Entries[i].Start != nil {
			at = sequence.Entries[i].Start.Position
		}
		d.positions[name] = position{at.Line, at.Column}
		var k knownFailure
		before := len(d.all)
		d.decode(name, element, reflect.ValueOf(&k).Elem())
		k.Signature = strings.TrimSpace(k.Signature)
		k.Note = strings.TrimSpace(k.Note)
		k.Request = linkOfRequest.ReplaceAllString(strings.TrimSpace(k.Request), "$1 → $2: ")
		if len(d.all) == before {
			k.check(d.mistakes, name)
		}
		all = append(all, system.KnownFailure(k))
	}
	return all
}

var (
	kindName      = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,63}$`)
	linkOfRequest = regexp.MustCompile(`^([\w.-]+?) *(?:->|→) *([\w.-]+): *`)
	requestName   = regexp.MustCompile(`^([\w.-]+ → [\w.-]+|race): \S`)
)

func (k knownFailure) check(m *mistakes, path string) {
	if k.Signature == "" {
		m.add(path+".signature", "it is missing: copy it from the result of a campaign")
	}
	for key, text := range map[string]string{
		"signature": k.Signature, "note": k.Note, "operation": k.Operation, "request": k.Request, "role": k.Role,
	} {
		if len(text) > maxKnownText {
			m.add(path+"."+key, "it has more than the limit of %d bytes", maxKnownText)
		}
	}
	if !slices.Contains([]string{"", "intact", "power_cut", "faulty"}, k.Disk) {
		m.add(path+".disk", "%q must be intact, power_cut or faulty", k.Disk)
	}
	if !slices.Contains([]string{"", "newest", "old", "surplus"}, k.Writes) {
		m.add(path+".writes", "%q must be newest, old or surplus", k.Writes)
	}
	if k.Request == "*" && k.Operation == "" {
		m.add(path+".request", `"*" stands for all requests of one operation: add the key operation`)
	} else if k.Request != "" && k.Request != "*" && !requestName.MatchString(k.Request) {
		m.add(path+".request", `%q must have two roles and a name, as in "api → db: COMMIT"`, k.Request)
	}
	if k.Request != "" && k.Role != "" {
		m.add(path+".role", "a request has its roles already: remove one of the two keys")
	}
	for _, name := range k.Faults {
		if !kindName.MatchString(name) || name == "all" {
			m.add(path+".faults", "%q must be one kind of fault without parameters, such as power_cut", name)
		}
	}
	if len(k.Faults) > 1 && slices.Contains(k.Faults, "none") {
		m.add(path+".faults", "none must stand alone: an entry needs all of its faults, so write one entry for each alternative")
	}
}
