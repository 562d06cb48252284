package oldformat

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/input/faultexpr"
)

// convertDocument converts the settings or the summary of a campaign.
func convertDocument(text []byte) []byte {
	o := decode(text, `"promises"`)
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

// Fault returns the text of the fault that a text meant in format 1.
func Fault(text string) string {
	f, err := faultexpr.Parse(strings.Join(strings.Fields(text), ""))
	if err != nil {
		return text
	}
	f.Kind = fmt.Sprint(faultNames().present(f.Kind))
	isPartition := f.Kind == "partition" || f.Kind == "partition_minority"
	if isPartition && !f.Has("nodes") { // the default is now the primary
		f.Params = slices.Insert(f.Params, 0, faultexpr.Param{Name: "nodes", Value: "0"})
	}
	return f.String()
}
