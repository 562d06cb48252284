package archive

import (
	"bytes"
	"maps"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/input/secret"
	"chaosctl/internal/runner/campaign"
	"chaosctl/internal/runner/reproducer"
	"chaosctl/metrics"
	"chaosctl/reports"
)

// plainMarker replaces a secret in the files of a service. Unlike secret.Marker, it is a plain word in YAML and in a shell, so a service
// and its client still agree on their password.
const plainMarker = "REDACTED"

// privateKey matches a block of PEM, also in a string of JSON or of a script.
var privateKey = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----(?:.*?-----END [A-Z ]*-----|[\w\s+/=\\]{32,})`)

// redaction knows the declared secrets of a campaign, and all that looks like a credential in its settings and scripts.
type redaction struct {
	values   []string
	redactor *secret.Redactor
	short    []string // too short to be sought within other words
}

func newRedaction(p *campaign.Plan, entries []Entry) *redaction {
	found := p.Credentials()
	values := slices.Concat(slices.Collect(maps.Values(p.Secrets)), found.Values)
	for _, ofVar := range found.Vars {
		values = append(values, ofVar...)
	}
	for _, e := range entries {
		if !isLog(e) && !isBinary(e.content) && len(e.content) <= maxScanned {
			values = append(values, secret.InScript(string(e.content))...)
		}
	}
	r := &redaction{}
	for _, value := range values {
		if len(value) >= secret.MinSearched {
			r.values = append(r.values, value)
		} else {
			r.short = append(r.short, value)
		}
	}
	r.redactor = secret.NewPageRedactor(r.values...)
	return r
}

func isLog(e Entry) bool { return strings.HasPrefix(e.Name, reports.LogsFolder+"/") }

func (r *redaction) text(text string) string {
	return secret.WithoutWords(r.redactor.Text(privateKey.ReplaceAllLiteralString(text, secret.Marker)), r.short)
}

// reproducer keeps the schedules, which name only faults and files.
func (r *redaction) reproducer(f reproducer.File) reproducer.File {
	set := map[string]string{}
	for name, value := range f.System.Set {
		set[name] = strings.ReplaceAll(r.text(value), secret.Marker, plainMarker)
	}
	f.System.Set = set
	f.System.Inputs = nil // the hash of a small file may give away a secret that the archive lacks
	f.System.Fingerprint = ""
	f.Title = r.text(f.Title)
	f.Signature = metrics.Signature(r.redactor.Text(string(f.Signature)))
	return f
}

// redactEntries leaves out a program that holds a secret, because a change would break it. Other binary files may hide one by their
// compression or encoding.
func (a *Archive) redactEntries() {
	var kept []Entry
	for _, e := range a.Entries {
		holds := func(value string) bool { return bytes.Contains(e.content, []byte(value)) }
		switch name := a.redaction.redactor.Text(e.Name); {
		case name != e.Name:
			a.LeftOut = append(a.LeftOut, LeftOut{name, "its name holds a secret"})
			continue
		case isLog(e) || !isBinary(e.content):
			text := a.redaction.text(string(e.content))
			e.IsRedacted = text != string(e.content)
			if e.IsRedacted && !isLog(e) {
				text = strings.ReplaceAll(text, secret.Marker, plainMarker)
			}
			e.content = []byte(text)
		case slices.ContainsFunc(a.redaction.values, holds):
			a.LeftOut = append(a.LeftOut, LeftOut{e.Name, "it holds a secret, and is no text"})
			continue
		case len(a.redaction.values) > 0 && !isExecutable(e.content):
			a.LeftOut = append(a.LeftOut, LeftOut{e.Name, "it is no text, so it cannot be searched for the secrets"})
			continue
		}
		e.Size = int64(len(e.content))
		kept = append(kept, e)
	}
	a.Entries = kept
}
