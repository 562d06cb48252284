package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"chaosctl/metrics"
)

// measurement is a duration in the record of a cycle, in milliseconds.
type measurement struct {
	name string
	of   func(metrics.Record) (ms float64, ok bool)
}

// measurements lists every stage in the records, in the order of a cycle, and then the totals.
func measurements(records []metrics.Record) []measurement {
	var all []measurement
	for _, stage := range stages(records) {
		all = append(all, measurement{stage, func(r metrics.Record) (float64, bool) {
			ms, ok := r.StagesMS[stage]
			return ms, ok
		}})
	}
	return append(all,
		measurement{"fault", func(r metrics.Record) (float64, bool) { return faultMS(r), faultMS(r) > 0 }},
		measurement{"reconnect", func(r metrics.Record) (float64, bool) { return reconnectMS(r), r.ReconnectMS != nil }},
		measurement{"total", func(r metrics.Record) (float64, bool) { return r.DurationMS, true }},
		measurement{"total without fault and reconnect", func(r metrics.Record) (float64, bool) {
			return r.DurationMS - faultMS(r) - reconnectMS(r), true
		}},
	)
}

// stages returns the names of all stages in the records. Names that only another build uses come first.
func stages(records []metrics.Record) []string {
	var names []string
	for _, r := range records {
		for name := range r.StagesMS {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	order := []string{"start", "warmup", "load", "settle_a", "restart", "recover", "settle_b", "final_read", "teardown"}
	slices.SortFunc(names, func(a, b string) int {
		return cmp.Or(cmp.Compare(slices.Index(order, a), slices.Index(order, b)), cmp.Compare(a, b))
	})
	return names
}

func faultMS(r metrics.Record) float64 {
	total := 0.0
	for _, w := range r.FaultWindows {
		total += metrics.Milliseconds(w.Planned)
	}
	return total
}

func reconnectMS(r metrics.Record) float64 {
	if r.ReconnectMS == nil {
		return 0
	}
	return *r.ReconnectMS
}

// printTable prints each measurement, and its ratio to the baseline if there is one.
func printTable(w io.Writer, current, baseline []metrics.Record) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(table, "stage\tmedian\tmin\tmax\t")
	if len(baseline) > 0 {
		fmt.Fprint(table, "baseline median\tratio\t")
	}
	fmt.Fprintln(table)
	for _, m := range measurements(slices.Concat(current, baseline)) {
		values, old := m.sorted(current), m.sorted(baseline)
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t", m.name, format(values, len(values)/2), format(values, 0), format(values, len(values)-1))
		if len(baseline) > 0 {
			fmt.Fprintf(table, "%s\t%s\t", format(old, len(old)/2), ratio(values, old))
		}
		fmt.Fprintln(table)
	}
	fmt.Fprintln(table)
	return table.Flush()
}

func format(values []float64, i int) string {
	if len(values) == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f", values[i])
}

// ratio divides the medians of sorted values.
func ratio(values, baseline []float64) string {
	if len(values) == 0 || len(baseline) == 0 || baseline[len(baseline)/2] == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f", values[len(values)/2]/baseline[len(baseline)/2])
}

func (m measurement) sorted(records []metrics.Record) []float64 {
	var values []float64
	for _, r := range records {
		if ms, ok := m.of(r); ok {
			values = append(values, ms)
		}
	}
	slices.Sort(values)
	return values
}
