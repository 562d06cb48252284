package secret

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// Placeholder returns the text that stands for a secret in stored settings. It is a plain word in YAML, JSON, a URL and a shell.
func Placeholder(name string) string { return "chaosctl-secret-" + name + "-value" }

var placeholder = regexp.MustCompile(Placeholder(`([\w-]+?)`))

// WithoutPlaceholders replaces placeholders by Marker, for a reader who cannot fill them.
func WithoutPlaceholders(text string) string {
	return placeholder.ReplaceAllLiteralString(text, Marker)
}

// Reveal returns settings with these values in the place of their placeholders.
func (v Values) Reveal(public Settings) Settings {
	var plain, inJSON []string
	for name, value := range v {
		plain = append(plain, Placeholder(name), value)
		inJSON = append(inJSON, Placeholder(name), escapeJSON(value))
	}
	reveal := strings.NewReplacer(plain...).Replace
	s := public.withTexts(each.Map(public.texts(), reveal))
	s.Compose = strings.NewReplacer(inJSON...).Replace(public.Compose)
	s.Set = maps.Clone(public.Set)
	for name, value := range s.Set {
		s.Set[name] = reveal(value)
	}
	return s
}

func escapeJSON(text string) string {
	quoted, _ := json.Marshal(text) // a string is always valid
	return string(quoted[1 : len(quoted)-1])
}

// withholder gives the credentials of some settings their placeholders.
//
// A var is withheld as a whole, under its own name. A value in a file is named after its key, and Refill finds it again. A distinctive
// value is replaced wherever it occurs, and an ordinary word only after the text that shows it to be a credential.
// So "url: postgres://app:postgres@db" becomes "url: postgres://app:chaosctl-secret-url_password-value@db".
type withholder struct {
	texts  []string // of the settings
	spans  [][]span // of each text
	values Values
	set    map[string]string
}

// span is the place of a credential in a text.
type span struct {
	start, end int
	name       string
}

func withhold(s Settings, found []finding) (Settings, Values) {
	w := withholder{texts: s.texts(), values: Values{}, set: maps.Clone(s.Set)}
	w.spans = make([][]span, len(w.texts))
	for _, name := range slices.Sorted(maps.Keys(s.Set)) {
		value := s.Set[name]
		isOwn := func(f finding) bool { return f.text == inSet && f.key == name }
		isWithin := func(f finding) bool { return isDistinctive(f.value) && strings.Contains(value, f.value) }
		if slices.ContainsFunc(found, isOwn) || slices.ContainsFunc(found, isWithin) {
			w.values[name] = value
			w.set[name] = Placeholder(name)
			if LooksGenerated(value) {
				w.markEverywhere(name, value)
			}
		}
	}
	for _, f := range found {
		if f.text >= 0 {
			w.addFinding(f)
		} else if slices.ContainsFunc(w.texts, func(text string) bool { return isDistinctive(f.value) && strings.Contains(text, f.value) }) {
			w.markEverywhere(w.nameOf(f, f.value), f.value) // such as the password in the URL of a var
		}
	}
	for i := range w.texts {
		w.texts[i] = w.replace(i)
	}
	public := s.withTexts(w.texts)
	public.Set = w.set
	public.Env = nil
	public.FileEnv = nil
	return public, w.values
}

// spelling returns a value as a text has it.
func (w *withholder) spelling(text int, value string) string {
	if text == len(w.texts)-1 {
		return escapeJSON(value)
	}
	return value
}

// addFinding looks for a value as its file spells it. YAML may have escaped it, or spread it over several lines.
func (w *withholder) addFinding(f finding) {
	has := func(value string) bool { return strings.Contains(w.texts[f.text], w.spelling(f.text, value)) }
	forms := append([]string{f.value}, escaped(f.value)...)
	switch i := slices.IndexFunc(forms, has); {
	case i >= 0:
		forms = forms[i : i+1]
	case privateKey.MatchString(f.value):
		forms = privateKey.FindAllString(w.texts[f.text], -1)
	default:
		forms = strings.FieldsFunc(f.value, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"'\`, r) })
	}
	for _, value := range forms {
		if name := w.nameOf(f, value); isDistinctive(value) {
			w.markEverywhere(name, value)
		} else {
			w.markWord(f, name, value)
		}
	}
}

var (
	notInName = regexp.MustCompile(`\W+`)
	// lead matches the last word of a text, and the punctuation after it.
	lead = regexp.MustCompile(`(\w*)\W*$`)
	// layout matches what YAML and JSON put between the parts of a setting.
	layout = regexp.MustCompile(`[\s\x00"'\\,>|-]+`)
)

// nameOf names a value after its key, such as DB_PASSWORD, command_token or url_password. Further ones of that name get numbers.
func (w *withholder) nameOf(f finding, value string) string {
	base := strings.Trim(notInName.ReplaceAllString(f.key, "_"), "_")
	if strengthOf(base) == noCredential {
		word := lead.FindStringSubmatch(lastPart(f.before))[1]
		if !isCredentialName(word) {
			word = "password"
		}
		base = strings.TrimPrefix(base+"_"+word, "_")
	}
	isTaken := func(name string) bool {
		_, isVar := w.set[name]
		isDeclared := slices.ContainsFunc(w.texts, func(text string) bool { return strings.Contains(text, Placeholder(name)) })
		return isVar || isDeclared || w.values[name] != ""
	}
	name := base
	for n := 2; w.values[name] != value && isTaken(name); n++ {
		name = fmt.Sprint(base, "_", n)
	}
	w.values[name] = value
	return name
}

// leadOf returns the last word of a text, and the punctuation after it that is no layout.
func leadOf(text string) string { return layout.ReplaceAllString(lead.FindString(lastPart(text)), "") }

func lastPart(text string) string { return text[max(0, len(text)-maxBefore):] }

func (w *withholder) occurrences(text int, name, value string) (all []span) {
	spelled := w.spelling(text, value)
	for offset := 0; ; {
		i := strings.Index(w.texts[text][offset:], spelled)
		if i < 0 {
			return all
		}
		all = append(all, span{offset + i, offset + i + len(spelled), name})
		offset += i + len(spelled)
	}
}

func (w *withholder) markEverywhere(name, value string) {
	for i := 0; i < len(w.texts) && isDistinctive(value); i++ {
		w.spans[i] = append(w.spans[i], w.occurrences(i, name, value)...)
	}
}

// markWord marks an ordinary word after the text of its finding. If the file has that text in another form, it marks the word everywhere.
func (w *withholder) markWord(f finding, name, value string) {
	text := w.texts[f.text]
	wanted := leadOf(f.before)
	var anywhere, afterLead []span
	for _, s := range w.occurrences(f.text, name, value) {
		before := lastPart(text[:s.start])
		if s.end < len(text) && isWordByte(text[s.end]) {
			continue
		}
		if before == "" || !isWordByte(before[len(before)-1]) || strings.HasSuffix(before, `\n`) {
			anywhere = append(anywhere, s)
		}
		if wanted != "" && strings.HasSuffix(layout.ReplaceAllString(before, ""), wanted) {
			afterLead = append(afterLead, s)
		}
	}
	if len(afterLead) == 0 {
		afterLead = anywhere
	}
	w.spans[f.text] = append(w.spans[f.text], afterLead...)
}

// replace prefers the longest of the spans that overlap, and else the first that was marked.
func (w *withholder) replace(text int) string {
	slices.SortStableFunc(w.spans[text], func(a, b span) int { return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(b.end, a.end)) })
	var out strings.Builder
	done := 0
	for _, s := range w.spans[text] {
		if s.start >= done {
			out.WriteString(w.texts[text][done:s.start] + Placeholder(s.name))
			done = s.end
		}
	}
	return out.String() + w.texts[text][done:]
}

// Used returns the names of the values whose placeholders some settings have, sorted.
func (v Values) Used(public Settings) []string {
	text := strings.Join(slices.Concat(public.texts(), slices.Collect(maps.Values(public.Set))), "\n")
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v)), func(name string) bool { return !strings.Contains(text, Placeholder(name)) })
}
