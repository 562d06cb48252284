package secret

import (
	"encoding/base64"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// MinSearched is the length in bytes below which an undeclared credential is not searched for. It may be a word or a number.
const MinSearched = 6

// Settings are the parts of a campaign that users write.
type Settings struct {
	Descriptions []string // of the service and of faults, in YAML
	Compose      string   // the resolved services, in JSON
	Set          map[string]string
	Command      []string // its words
	Env          []string // of the command; it is never stored, but the command may have its values
	FileEnv      []string // the entries of the files under env_file, which are never stored either
}

// wordSeparator joins the words of a command into one text. No word can contain it.
const wordSeparator = "\x00"

// texts returns the descriptions, the command, and last the Compose services.
func (s Settings) texts() []string {
	return append(slices.Clone(s.Descriptions), strings.Join(s.Command, wordSeparator), s.Compose)
}

// withTexts is the inverse of texts.
func (s Settings) withTexts(texts []string) Settings {
	count := len(s.Descriptions)
	if count > 0 {
		s.Descriptions = texts[:count]
	}
	if len(s.Command) > 0 {
		s.Command = strings.Split(texts[count], wordSeparator)
	}
	s.Compose = texts[count+1]
	return s
}

// Credentials are the values in some settings that look like credentials, although they are not declared as secrets.
type Credentials struct {
	// Public are the settings with a placeholder for each credential. They are safe to print and to store.
	Public Settings
	// ByName has the value of each placeholder, with which Reveal restores the settings.
	ByName Values
	// Searched are the values to remove from all other text, sorted. They leave out a word that the settings also use in another sense,
	// as in "image: postgres" beside "password: postgres". Its gaps would garble messages, and give it away.
	Searched []string

	savedUse map[string]strength
}

// InVar reports whether the value of --set for a var holds a credential.
func (c Credentials) InVar(name string) bool { return c.Public.Set[name] == Placeholder(name) }

// Distinctive returns those values of ByName that can be redacted like declared secrets, because they do not occur by chance.
func (c Credentials) Distinctive() Values {
	values := maps.Clone(c.ByName)
	maps.DeleteFunc(values, func(_, value string) bool { return !isDistinctive(value) })
	return values
}

// Detect finds credentials by their names, their shapes, and the places in which a description uses them.
func Detect(s Settings) Credentials {
	d := &detector{varValues: map[string][]finding{}, choices: map[string]bool{}, varUse: map[string]strength{}, savedUse: map[string]strength{}}
	for i, text := range s.Descriptions {
		d.addDescription(place{text: i}, text)
	}
	for _, entry := range s.Env { // first, so that a value gets the name of its variable
		d.addAssignment(place{text: inEnv}, entry)
	}
	d.found = slices.DeleteFunc(d.found, func(f finding) bool { return f.text == inEnv && !isDistinctive(f.value) })
	for _, entry := range s.FileEnv {
		d.addAssignment(place{text: inEnv}, entry)
		if name, value, _ := strings.Cut(entry, "="); slices.Contains(InPrivateFile(entry), value) {
			d.add(place{text: inEnv, key: name, before: name + "="}, value)
		}
	}
	for _, text := range append([]string{strings.Join(s.Command, " ")}, s.Command...) { // a flag and its value may be two words
		d.addText(place{text: len(s.Descriptions), key: "command"}, text)
	}
	d.addServices(place{text: len(s.Descriptions) + 1}, s.Compose, s.Set)
	for _, name := range slices.Sorted(maps.Keys(s.Set)) {
		at := place{text: inSet, key: name}
		d.addText(at, s.Set[name])
		d.varValues[name] = append(d.varValues[name], finding{at, s.Set[name]})
	}
	for _, name := range slices.Sorted(maps.Keys(d.varValues)) {
		for _, f := range d.varValues[name] {
			if !d.choices[name] && isCredential(name, f.value, d.varUse[name]) {
				d.add(f.place, f.value)
			}
		}
	}
	found := Credentials{savedUse: d.savedUse}
	found.Public, found.ByName = withhold(s, d.found)
	found.Searched = searchedValues(d.found, found.Public)
	return found
}

// detector collects the evidence for Detect.
type detector struct {
	found     []finding
	varValues map[string][]finding // defaults and those of --set
	choices   map[string]bool      // the vars whose description lists their values
	varUse    map[string]strength  // of the places in which templates have a var
	savedUse  map[string]strength  // the same for the values that requests save
}

// finding is a value at its place in the settings.
type finding struct {
	place
	value string
}

// place is a position within one string of the settings, such as the value of a key in a description.
type place struct {
	text   int    // an index of Settings.texts, or else inSet or inEnv
	key    string // whose value the string is
	before string // the text up to the position, with the key
}

const (
	inSet = -1
	inEnv = -2
)

func (p place) after(text string) place {
	p.before += text
	return p
}

func (d *detector) add(at place, value string) {
	value = strings.TrimSpace(value)
	scheme := authScheme.FindString(value)
	value = value[len(scheme):]
	isWord := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	if strings.ContainsFunc(value, isWord) && !placeholder.MatchString(value) {
		d.found = append(d.found, finding{at.after(scheme), value})
	}
}

// isCredential judges a var, or a value that a request has saved.
func isCredential(name, value string, use strength) bool {
	s := max(use, strengthOf(name))
	isID := s == nearSecret && (idName.MatchString(name) || harmlessName.MatchString(name)) // ids look random too
	return !isID && s.acceptsAsSetting(value)
}

var pairSeparator = regexp.MustCompile(`[;\n]\s*`)

// searchedValues returns the credentials, and the parts of them that a service may print alone.
func searchedValues(found []finding, public Settings) (all []string) {
	for _, f := range found {
		value := f.value
		if privateKey.MatchString(value) { // Scan finds it anywhere, and a public key shares parts with it
			continue
		}
		all = append(all, value)
		if decoded, err := url.PathUnescape(value); err == nil {
			all = append(all, decoded)
		}
		if login, err := base64.StdEncoding.DecodeString(value); err == nil {
			value = string(login)
		}
		for _, pair := range pairSeparator.Split(value, -1) { // NAME:PASSWORD, or cookies
			if i := strings.IndexAny(pair, ":="); i >= 0 && len(pair)-i > MinSearched {
				all = append(all, pair[i+1:])
			}
		}
	}
	texts := slices.Concat(public.texts(), slices.Collect(maps.Keys(public.Set)), slices.Collect(maps.Values(public.Set)))
	words := strings.ToLower(placeholder.ReplaceAllString(strings.Join(texts, "\n"), ""))
	hasOtherSense := func(value string) bool {
		return !isDistinctive(value) && strings.Contains(words, strings.ToLower(value))
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.DeleteFunc(all, hasOtherSense))))
}
