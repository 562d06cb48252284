// Package oldformat migrates the stored JSON of a campaign to today's shape. Only the package storedfile imports it.
//
// Release 0.N.0 wrote format N. Releases up to 0.8.0 stored no number, so their files pass through every migration, and each one
// recognizes its shape. Other texts and unknown keys pass unchanged: the reader decides about them.
package oldformat

import (
	"bytes"
	"cmp"
	"regexp"
	"strings"

	"chaosctl/internal/input/faultexpr"
)

// Kind is a kind of stored JSON object.
type Kind int

// The kinds of objects.
const (
	Record        Kind = iota // a line of the file of records
	Document                  // a file with one object, such as the settings or the summary
	HistoryHeader             // the first line of a history
)

// Migrate converts an object of an older format. Formats 3 and 6 lack only fields that may be absent today.
func Migrate(kind Kind, text []byte) []byte {
	for _, migrate := range []func(Kind, []byte) []byte{fromV1, fromV2, fromV4, fromV5, fromV7, fromV8} {
		text = migrate(kind, text)
	}
	return text
}

// fromV1 renames keys, checkers and faults. Release 0.1.0 is the commit b1b88a4.
func fromV1(kind Kind, text []byte) []byte {
	switch kind {
	case Record:
		return convertRecord(text)
	case Document:
		return convertDocument(text)
	}
	return convertHistoryHeader(text)
}

// fromV2 adds the guarantees of findings, the service of a summary, and the mark on crash lines about damaged data.
func fromV2(kind Kind, text []byte) []byte {
	if bytes.Contains(text, []byte(`"written_by"`)) {
		return text
	}
	switch kind {
	case Record:
		return edit(text, `"findings"`, addGuarantees)
	case Document:
		return edit(text, `"config"`, addService)
	}
	return edit(text, `"crash_lines"`, markDamage)
}

func addService(summary object) {
	if config := child(summary, "config"); config != nil && !has(summary, "service") {
		summary["service"] = object{"name": cmp.Or(textOf(config, "system"), "ai-memory")}
	}
}

// markDamage knows only the messages of SQLite, as the checkers of that time did.
func markDamage(header object) {
	for _, l := range children(header, "crash_lines") {
		if line := textOf(l, "line"); strings.Contains(line, "malformed") || strings.Contains(line, "not a database") {
			l["damage"] = true
		}
	}
}

var writerUpToV4 = regexp.MustCompile(`^chaosctl (devel|v0\.0\.0-|v?0\.4\.)`) // 0.4.0 did not know its version

// fromV4 stores the calls that crash_at(call=any) counted, so that a replay hits the same one. Today it also counts opens and writes.
func fromV4(kind Kind, text []byte) []byte {
	if kind != Record {
		return text
	}
	return edit(text, "crash_at", func(record object) {
		for _, w := range children(record, "fault_windows") {
			f := faultexpr.Read(textOf(w, "fault"))
			countsAnyCall := f.Kind == "crash_at" && f.Param("call") == "any" || child(w, "drawn")["call"] == "any"
			if !countsAnyCall || !writerUpToV4.MatchString(textOf(record, "written_by")) {
				continue
			}
			if child(w, "drawn") == nil {
				w["drawn"] = object{}
			}
			child(w, "drawn")["call"] = "sync+rename+unlink+truncate"
		}
	})
}

// fromV5 adds the signatures and titles of failed findings.
func fromV5(kind Kind, text []byte) []byte {
	if kind != Record {
		return text
	}
	return edit(text, `"verdict":"fail"`, addSignatures)
}

// fromV7 adds the key awaits_restart to excuses, which had that fact only in their reason.
func fromV7(kind Kind, text []byte) []byte {
	const reason = "may refuse requests until its restart after "
	if kind != Record {
		return text
	}
	return edit(text, reason, func(record object) {
		for _, excuse := range children(record, "excuses") {
			if strings.HasPrefix(textOf(excuse, "reason"), reason) {
				excuse["awaits_restart"] = true
			}
		}
	})
}

// fromV8 removes the setting tests_promises, because every search tests the guarantees.
func fromV8(kind Kind, text []byte) []byte {
	if kind != Document {
		return text
	}
	return edit(text, `"tests_promises"`, func(o object) {
		delete(child(o, "search"), "tests_promises")
		delete(child(child(o, "config"), "search"), "tests_promises")
	})
}
