package site

import (
	"bytes"
	"encoding/json"
	"html"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/message"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics/history"
	"chaosctl/reports"
)

// redaction leaves the credentials of a campaign out of its pages and artifacts. Verdicts come from the original files. The zero value
// changes nothing.
type redaction struct {
	values       []string
	redactor     *secret.Redactor    // of values
	descriptions map[string]string   // the published texts by the stored ones, if they differ
	vars         map[string][]string // the values to leave out, by name
}

// storedSettings is the part of a campaign's settings that users write. All releases use these names.
type storedSettings struct {
	Definition string                  `json:"system_definition"`
	Compose    string                  `json:"system_compose"`
	Set        map[string]string       `json:"set"`
	FaultFiles []struct{ Text string } `json:"fault_files"`
}

func readRedaction(dir string) redaction {
	var stored struct{ Config storedSettings }
	if text, err := reports.ReadText(dir, reports.CampaignFile); err != nil || json.Unmarshal(text, &stored.Config) != nil {
		text, _ = reports.ReadText(dir, reports.SummaryFile)
		_ = json.Unmarshal(text, &stored) // the evaluation reports damaged files
	}
	return newRedaction(stored.Config)
}

func newRedaction(s storedSettings) redaction {
	r := redaction{descriptions: map[string]string{}, vars: map[string][]string{}}
	texts := []string{s.Definition}
	for _, file := range s.FaultFiles {
		texts = append(texts, file.Text)
	}
	found := secret.Detect(secret.Settings{Descriptions: texts, Compose: s.Compose, Set: s.Set})
	for _, text := range found.Unreadable {
		r.descriptions[text] = secret.Marker
	}
	if s.Compose != "" { // it has the values of .env
		r.descriptions[s.Compose] = secret.Marker
	}
	words := slices.Clone(found.Values)
	for _, vars := range []map[string][]string{found.Vars, found.HeaderVars} {
		for name, values := range vars {
			r.vars[name] = append(r.vars[name], values...)
			words = append(words, values...)
		}
	}
	for _, value := range found.Values {
		if len(value) >= secret.MinSearched {
			r.values = append(r.values, value)
		}
		if inTitle := message.Normalize(value); inTitle != value && len(inTitle) >= secret.MinSearched {
			r.values = append(r.values, inTitle)
		}
	}
	r.redactor = secret.NewPageRedactor(r.values...)
	for _, text := range texts {
		if published := secret.WithoutWords(r.redactor.Text(text), words); published != text && r.descriptions[text] == "" {
			r.descriptions[text] = published
		}
	}
	return r
}

func (r redaction) isEmpty() bool { return len(r.values)+len(r.descriptions)+len(r.vars) == 0 }

// IsRedacted reports whether the artifacts may differ from the files.
func (c *campaign) IsRedacted() bool { return !c.redaction.isEmpty() }

var (
	pagePart   = regexp.MustCompile(`(?s)<style.*?</style>|<script.*?</script>|<[^>]*>|[^<]+`)
	pageLabel  = regexp.MustCompile(` (?:title|aria-label)="[^"]*`)
	jsonMember = regexp.MustCompile(`(?:"((?:[^"\\]|\\.)*)"\s*:\s*)?("(?:[^"\\]|\\.)*")(\s*:)?`)
)

// page redacts the text of a page, and keeps its markup.
func (r redaction) page(content string) string {
	if r.redactor == nil {
		return content
	}
	text := func(escaped string) string {
		plain := html.UnescapeString(escaped)
		if redacted := r.redactor.Text(plain); redacted != plain {
			return html.EscapeString(redacted)
		}
		return escaped
	}
	return pagePart.ReplaceAllStringFunc(content, func(part string) string {
		if !strings.HasPrefix(part, "<") {
			return text(part)
		}
		return pageLabel.ReplaceAllStringFunc(part, func(attribute string) string {
			name, value, _ := strings.Cut(attribute, `"`)
			return name + `"` + text(value)
		})
	})
}

// jsonText redacts the string values of JSON, and keeps its keys, numbers and layout.
func (r redaction) jsonText(content string) string {
	return jsonMember.ReplaceAllStringFunc(content, func(member string) string {
		m := jsonMember.FindStringSubmatch(member)
		var value string
		key, quoted, isKey := m[1], m[2], m[3] != ""
		if isKey || key == "verdict" || key == "schema" || json.Unmarshal([]byte(quoted), &value) != nil {
			return member
		}
		redacted, isDescription := r.descriptions[value]
		if slices.Contains(r.vars[key], value) {
			redacted = secret.Marker
		} else if !isDescription {
			redacted = r.redactor.Text(value)
		}
		if redacted == value {
			return member
		}
		encoded, _ := json.Marshal(redacted) // a string is always valid
		return strings.TrimSuffix(member, quoted) + string(encoded)
	})
}

// maxRedacted is the size in bytes of the largest artifact of a campaign with credentials.
const maxRedacted = 256 << 20

// file returns the content of an artifact. After an error, the file must not be published.
func (r redaction) file(name string, in io.Reader) (io.Reader, error) {
	if r.isEmpty() {
		return in, nil
	}
	content, err := io.ReadAll(&bounded.Reader{In: in, What: name, Limit: maxRedacted})
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	switch extension := path.Ext(name); {
	case path.Base(path.Dir(name)) == reports.HistoryDir:
		info, h, err := history.Decode(bytes.NewReader(content))
		if err != nil {
			return nil, err
		}
		if newInfo, redacted := secret.AllFields(r.redactor, &info), secret.AllFields(r.redactor, &h); newInfo != &info || redacted != &h {
			return &out, history.Encode(&out, *newInfo, redacted)
		}
		out.Write(content)
	case extension == ".json" && json.Valid(content):
		out.WriteString(r.jsonText(string(content)))
	case extension == ".jsonl":
		for line := range strings.Lines(string(content)) {
			if !json.Valid([]byte(line)) { // a kill may have cut it within a string
				line = r.redactor.Text(line)
			}
			out.WriteString(r.jsonText(line))
		}
	default:
		out.WriteString(r.redactor.Text(string(content)))
	}
	return &out, nil
}
