package site

import (
	"bytes"
	"encoding/json"
	"html"
	"io"
	"path"
	"regexp"
	"strings"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/message"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics/history"
	"chaosctl/reports"
)

// redaction leaves the credentials of a campaign out of its pages and artifacts, because its files may have them. Verdicts
// come from the original files. The zero value knows no values.
type redaction struct {
	values   []string
	redactor *secret.Redactor  // of values
	settings map[string]string // the public values by KEY=STORED, if they differ
}

func readRedaction(dir string) redaction {
	var stored struct{ Config json.RawMessage }
	if err := reports.ReadCampaign(dir, &stored.Config); err != nil {
		text, _ := reports.ReadText(dir, reports.SummaryFile)
		_ = json.Unmarshal(text, &stored) // the evaluation reports damaged files
	}
	return newRedaction(secret.StoredSettings(stored.Config))
}

func newRedaction(s secret.Settings) redaction {
	r := redaction{settings: map[string]string{}}
	found := secret.Detect(s)
	add := func(key, stored, public string) {
		if public != stored {
			r.settings[key+"="+stored] = public
		}
	}
	for i, text := range s.Descriptions {
		add("system_definition", text, found.Public.Descriptions[i])
		add("text", text, found.Public.Descriptions[i])
	}
	add("system_compose", s.Compose, found.Public.Compose)
	for name, value := range s.Set {
		add(name, value, found.Public.Set[name])
	}
	for _, value := range found.Searched {
		if len(value) >= secret.MinSearched {
			r.values = append(r.values, value)
		}
		if inTitle := message.Normalize(value); inTitle != value && len(inTitle) >= secret.MinSearched {
			r.values = append(r.values, inTitle)
		}
	}
	r.redactor = secret.NewPageRedactor(r.values...)
	return r
}

func (r redaction) isEmpty() bool { return len(r.values)+len(r.settings) == 0 }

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
		redacted, isSetting := r.settings[key+"="+value]
		if !isSetting {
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
	isLog := path.Ext(name) == ".log" || strings.HasPrefix(name, reports.LogsFolder+"/")
	if r.isEmpty() && !isLog {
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
	case isLog:
		out.WriteString(r.redactor.Learning().Text(string(content)))
	default:
		out.WriteString(r.redactor.Text(string(content)))
	}
	return &out, nil
}
