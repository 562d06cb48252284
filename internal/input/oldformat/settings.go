package oldformat

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Document converts the settings or the summary of a campaign.
func Document(text []byte) []byte {
	o := decode(text, "promises")
	switch {
	case isSettings(o):
		convertSettings(o)
	case isSettings(child(o, "config")):
		convertSummary(o)
	default:
		return text
	}
	return encode(o)
}

// IsOld reports whether Document would convert a text.
func IsOld(text []byte) bool {
	o := decode(text, "promises")
	return isSettings(o) || isSettings(child(o, "config"))
}

func isSettings(o object) bool { return has(o, "promises") && !has(o, "guarantees") }

func convertSettings(o object) {
	convertGuarantees(o)
	names{"canary_loss": "seed_loss"}.renameKeys(o)
	delete(o, "first_port") // no flag could change it, and each node has its own network
	faults := list(o, "faults")
	for i, fault := range faults {
		if text, ok := fault.(string); ok {
			faults[i] = Fault(text)
		}
	}
	if text, ok := o["seed"].(string); ok {
		if seed, err := strconv.ParseUint(text, 16, 64); err == nil {
			o["seed"] = fmt.Sprintf("%016x", seed)
		}
	}
}

// convertGuarantees turns off the later guarantee and the later limit, because the campaign was not judged by them.
func convertGuarantees(o object) {
	names{"promises": "guarantees"}.renameKeys(o)
	if guarantees := child(o, "guarantees"); guarantees != nil {
		names{"converges": "convergent"}.renameKeys(guarantees)
		guarantees["bounded"] = false
	}
	o["max_recovery"] = 0
}

var faultCall = regexp.MustCompile(`^(\w+)(?:\((.*)\))?$`)

// Fault returns the text of the fault that a text meant to b1b88a4.
func Fault(text string) string {
	call := faultCall.FindStringSubmatch(strings.Join(strings.Fields(text), ""))
	if call == nil {
		return text
	}
	name, arguments := fmt.Sprint(faultNames().present(call[1])), call[2]
	if (name == "partition" || name == "partition_minority") && !strings.Contains(","+arguments, ",nodes=") {
		arguments = strings.TrimSuffix("nodes=0,"+arguments, ",") // the default is now the primary
	}
	if arguments == "" {
		return name
	}
	return name + "(" + arguments + ")"
}
