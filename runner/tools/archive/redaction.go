package archive

import (
	"bytes"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/input/secret"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner/campaign"
	"chaosctl/runner/reproducer"
)

// plainMarker replaces a secret in the files of a service. Unlike secret.Marker, it is a plain word in YAML and in a shell, so a service
// and its client still agree on their password.
const plainMarker = "REDACTED"

var (
	codeName   = regexp.MustCompile(`\.(py|[cm]?[jt]sx?|rb|php|p[lm]|lua|exs?|erl|sql|jq|go|rs|java|kts?|scala|cs|[ch](pp)?|cc|gradle|html?|css)$`)
	codeStart  = regexp.MustCompile(`^#!.*(python|node|ruby|perl|php|lua|deno|bun)`)
	quotedWord = regexp.MustCompile(`["'][^\s"']+["']`)
)

// redaction removes credentials from the texts of an archive, and tries to leave a service that still runs.
//
// Each credential goes at the place that shows it to be one. Elsewhere, that depends on the value. If db.conf has "password x7Kq92ab",
// that value goes everywhere. If it has "password postgres", the word goes from logs, but stays in the command that starts the database,
// and that line is listed for review. A value that only a log calls a credential may be a variable in a stack trace, so it goes from the
// service's files only if one of them has it as a whole string.
type redaction struct {
	values []string // they go everywhere
	short  []string // of the campaign's settings; they go everywhere, but only as whole words
	words  []string // ordinary words, which go from prose

	inFiles *secret.Redactor // knows the values
	inProse *secret.Redactor // also knows those of the logs
}

// newRedaction takes the packed files, and the credentials of those that are left out.
func newRedaction(p *campaign.Plan, entries []Entry, private []string) *redaction {
	r := &redaction{}
	r.addSettings(p)
	for _, value := range private {
		r.add(value)
	}
	var logged []string
	isString := map[string]bool{}
	for _, e := range entries {
		switch text := string(e.content); {
		case isLog(e):
			for _, l := range secret.Scan(text, secret.Prose) {
				if secret.IsDistinctive(l.Value) {
					logged = append(logged, l.Value)
				}
			}
		case !isBinary(e.content):
			for _, l := range secret.Scan(text, syntaxOf(e)) {
				r.add(l.Value)
			}
			for _, word := range quotedWord.FindAllString(text, -1) {
				isString[word[1:len(word)-1]] = true
			}
		}
	}
	logged = distinct(logged)
	for _, value := range logged {
		if isString[value] {
			r.add(value)
		}
	}
	r.values = distinct(r.values)
	r.words = distinct(r.words)
	r.inFiles = secret.NewPageRedactor(r.values...)
	r.inProse = secret.NewPageRedactor(slices.Concat(r.values, logged)...)
	return r
}

func distinct(values []string) []string { return slices.Compact(slices.Sorted(slices.Values(values))) }

func (r *redaction) addSettings(p *campaign.Plan) {
	for _, value := range slices.Concat(slices.Collect(maps.Values(p.Secrets)), p.Credentials().Searched) {
		if len(value) >= secret.MinSearched {
			r.values = append(r.values, value)
		} else {
			r.short = append(r.short, value)
		}
	}
}

// shortestWord is the length below which a word is too common to give a password away.
const shortestWord = 4

func (r *redaction) add(value string) {
	switch {
	case secret.IsDistinctive(value):
		r.values = append(r.values, value)
		if decoded, err := url.PathUnescape(value); err == nil && secret.IsDistinctive(decoded) {
			r.values = append(r.values, decoded)
		}
	case len(value) >= shortestWord:
		r.words = append(r.words, value)
	}
}

func isLog(e Entry) bool { return strings.HasPrefix(e.Name, reports.LogsFolder+"/") }

func syntaxOf(e Entry) secret.Syntax {
	switch {
	case isLog(e):
		return secret.Prose
	case isLockFile(path.Base(e.Name)):
		return secret.Generated
	case codeName.MatchString(e.Name) || codeStart.Match(e.content):
		return secret.Code
	}
	return secret.Config
}

// text replaces the known values first, because their place in a log may not show where they end.
func (r *redaction) text(text string, syntax secret.Syntax) string {
	redactor := r.inFiles
	words := r.short
	if syntax == secret.Prose {
		redactor = r.inProse
		words = slices.Concat(r.short, r.words)
		text = secret.WithoutRows(text)
	}
	text = redactor.Text(secret.WithoutPlaceholders(text))
	return secret.WithoutWords(secret.WithoutLiterals(text, syntax), words)
}

// reproducer keeps the schedules, which name only faults and files.
func (r *redaction) reproducer(f reproducer.File) reproducer.File {
	set := map[string]string{}
	for name, value := range f.System.Set {
		set[name] = strings.ReplaceAll(r.text(value, secret.Config), secret.Marker, plainMarker)
	}
	f.System.Set = set
	f.System.Inputs = nil // the hash of a small file may give away a secret that the archive lacks
	f.System.Fingerprint = ""
	f.System.ServiceHash = ""
	f.System.JudgingHash = ""
	f.System.Version = r.text(f.System.Version, secret.Prose)
	f.Title = r.text(f.Title, secret.Prose)
	f.Signature = metrics.Signature(r.text(string(f.Signature), secret.Prose))
	return f
}

// redactEntries leaves out a program that holds a secret, because a change would break it. Other binary files may hide one by their
// compression or encoding.
func (a *Archive) redactEntries() {
	for i, left := range a.LeftOut {
		a.LeftOut[i].Name = a.redaction.inFiles.Text(left.Name)
	}
	var kept []Entry
	for _, e := range a.Entries {
		holds := func(value string) bool { return bytes.Contains(e.content, []byte(value)) }
		switch name := a.redaction.inFiles.Text(e.Name); {
		case name != e.Name:
			a.LeftOut = append(a.LeftOut, LeftOut{name, "its name holds a secret"})
			continue
		case isLog(e) || !isBinary(e.content):
			text := a.redaction.text(string(e.content), syntaxOf(e))
			e.Suspects = a.redaction.suspects(text, syntaxOf(e))
			e.IsRedacted = text != string(e.content)
			if e.IsRedacted && !isLog(e) {
				text = withPlainMarkers(e.Name, text)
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

// redactedNumber matches the place of a number in JSON.
var redactedNumber = regexp.MustCompile(`([^\\]"\s*:\s*)` + plainMarker)

func withPlainMarkers(name, text string) string {
	text = strings.ReplaceAll(text, secret.Marker, plainMarker)
	if path.Ext(name) == ".json" {
		return redactedNumber.ReplaceAllString(text, `$1"`+plainMarker+`"`)
	}
	return text
}

// Suspect is a packed line that may still hold a credential.
type Suspect struct {
	Line   int
	Reason string // it does not quote the line, because the list may reach a public log
}

func (r *redaction) suspects(redacted string, syntax secret.Syntax) (all []Suspect) {
	reasons := maps.Collect(secret.Suspects(redacted, syntax))
	for i, line := range strings.Split(redacted, "\n") {
		has := func(word string) bool { return strings.Contains(line, word) }
		if syntax != secret.Generated && slices.ContainsFunc(r.words, has) || r.inProse.Text(line) != line {
			reasons[i+1] = "it has a word that is a credential elsewhere"
		}
		if reason, isSuspect := reasons[i+1]; isSuspect {
			all = append(all, Suspect{i + 1, reason})
		}
	}
	return all
}
