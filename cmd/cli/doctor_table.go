package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"chaosctl/internal/cli/termtext"
	"chaosctl/reports"
	"chaosctl/runner/tools/doctor"
)

const doctorColumns = 100

// diagnosis is the result of doctor.
type diagnosis struct {
	faults []doctor.FaultSupport
	notes  []string // about other things than faults; they do not change the exit status
}

func (d diagnosis) print(w io.Writer, format string) error {
	if format == formatJSON {
		return printJSON(w, d.faults)
	}
	if err := reports.PrintTable(w, []string{"FAULT", "SUPPORTED", "DETAILS"}, d.rows()); err != nil {
		return err
	}
	for _, note := range d.notes {
		if _, err := fmt.Fprintf(w, "\n%s\n", strings.Join(termtext.Wrap(note, doctorColumns), "\n")); err != nil {
			return err
		}
	}
	return nil
}

// rows continues long details in further rows.
func (d diagnosis) rows() (rows [][]string) {
	const minDetailColumns = 20 // a broken plug-in may have any name
	nameColumns := len("FAULT")
	for _, f := range d.faults {
		nameColumns = max(nameColumns, len(f.Fault))
	}
	detailColumns := max(minDetailColumns, doctorColumns-nameColumns-len("  SUPPORTED  "))
	for _, f := range d.faults {
		supported := "no"
		if f.Supported {
			supported = "yes"
		}
		lines := termtext.Wrap(d.details(f), detailColumns)
		rows = append(rows, []string{f.Fault, supported, lines[0]})
		for _, line := range lines[1:] {
			rows = append(rows, []string{"", "", line})
		}
	}
	return rows
}

// details leaves the facts of an injection to the JSON output, and gives the remedy for each cause once.
func (d diagnosis) details(f doctor.FaultSupport) string {
	first := slices.IndexFunc(d.faults, func(other doctor.FaultSupport) bool { return other.Detail == f.Detail && other.Remedy == f.Remedy })
	switch {
	case strings.HasPrefix(f.Detail, doctor.Proved):
		return doctor.Proved
	case f.Remedy == "":
		return f.Detail
	case d.faults[first].Fault != f.Fault:
		return "see " + d.faults[first].Fault
	}
	return f.Detail + "\nRemedy: " + f.Remedy
}
