package describe

import (
	"slices"
	"strings"
	"time"
)

// logPatterns are system.LogPatterns that a definition adds to the usual ones.
type logPatterns struct {
	Crash    []string `yaml:"crash"`
	Damage   []string `yaml:"damage"`
	DiskFull []string `yaml:"disk_full"`
}

// campaignDefaults replace the defaults of the flags of the same names.
type campaignDefaults struct {
	Nodes         int           `yaml:"nodes"`
	Writes        int           `yaml:"writes"`
	Concurrency   int           `yaml:"concurrency"`
	Rate          float64       `yaml:"rate"`
	Workload      string        `yaml:"workload"`
	Faults        []string      `yaml:"faults"`
	Cycles        int           `yaml:"cycles"`
	Parallel      int           `yaml:"parallel"`
	Reuse         int           `yaml:"reuse"`
	MaxRecovery   time.Duration `yaml:"max_recovery"`
	SettleTimeout time.Duration `yaml:"settle_timeout"`
}

// checkSettings finds the mistakes in vars, tls, log and defaults.
func checkSettings(d *Definition, m *mistakes) {
	checkVars(d, m)
	if d.TLS != nil && (d.TLS.CertFile == "") != (d.TLS.KeyFile == "") {
		m.add("tls", "give both cert_file and key_file, or neither")
	}
	for key, patterns := range map[string][]string{"crash": d.Log.Crash, "damage": d.Log.Damage, "disk_full": d.Log.DiskFull} {
		if slices.ContainsFunc(patterns, func(p string) bool { return strings.Trim(p, "^ ") == "" }) {
			m.add("log."+key, "an empty pattern would match every line: give words of the line")
		}
	}
	c := d.Defaults
	for key, value := range map[string]float64{
		"nodes": float64(c.Nodes), "writes": float64(c.Writes), "concurrency": float64(c.Concurrency), "rate": c.Rate, "cycles": float64(c.Cycles),
		"parallel": float64(c.Parallel), "reuse": float64(c.Reuse), "max_recovery": c.MaxRecovery.Seconds(), "settle_timeout": c.SettleTimeout.Seconds(),
	} {
		if _, isGiven := m.positions["defaults."+key]; isGiven && value <= 0 {
			m.add("defaults."+key, "it must be above 0")
		}
	}
}

func isPort(port int) bool { return port > 0 && port < 1<<16 }
