package secret

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
)

const action = `\{\{.*?\}\}`

var (
	publicHeader   = regexp.MustCompile(`(?i)^(accept.*|content-.*|cache-control|connection|host|idempotency-key|if-.*|origin|prefer|referer|user-agent)$`)
	keyParameter   = regexp.MustCompile(`(?i)[?&][\w.-]*key=([^\s&#"'{]+)`) // a credential, or the key of a row
	urlText        = regexp.MustCompile(`(?:^[A-Z]+ /|://)(?:` + action + `|\S)+`)
	curlHeader     = regexp.MustCompile(`\s(?:-H ?|--header[ =])(?:\\?["']([\w-]+):((?:` + action + `|[^"'\\\n])+)|([\w-]+):(\S+))`)
	templateAction = regexp.MustCompile(action)
	varReference   = regexp.MustCompile(`\.(Vars|Params|Values|Saved)(?:\.| +")(\w+)"?`)
	stringLiteral  = regexp.MustCompile("\"[^\"]*\"|`[^`]*`")
	authScheme     = regexp.MustCompile(`(?i)^(bearer|basic|token|apikey|digest)(\s+|$)`)
)

// addText finds the credentials that a string of the settings spells out, and the vars that stand in the place of one.
func (d *detector) addText(at place, text string) {
	masked, unmask := maskActions(text)
	for _, l := range Scan(masked, Config) {
		d.addTemplate(at.after(masked[:l.start]), unmask.Replace(l.Value), l.strength)
	}
	for _, m := range keyParameter.FindAllStringSubmatchIndex(text, -1) {
		d.addTemplate(at.after(text[:m[2]]), text[m[2]:m[3]], nearSecret)
	}
	for _, m := range curlHeader.FindAllStringSubmatch(text, -1) {
		d.addHeader(at.after(" "+m[1]+m[3]+":"), m[1]+m[3], m[2]+m[4])
	}
	for _, m := range varReference.FindAllStringSubmatch(strings.Join(urlText.FindAllString(text, -1), " "), -1) {
		if !isSaved(m[1]) { // saved values in a URL are ids
			d.varUse[m[2]] = max(d.varUse[m[2]], nearSecret)
		}
	}
}

// maskActions replaces each action of a template by a word that looks like a key. So Scan finds "--password {{.Vars.x}}" as it would
// find the expanded command.
func maskActions(text string) (masked string, unmask *strings.Replacer) {
	var pairs []string
	masked = templateAction.ReplaceAllStringFunc(text, func(code string) string {
		word := fmt.Sprintf("7Zq9x%dxJq4", len(pairs))
		pairs = append(pairs, word, code)
		return word
	})
	return masked, strings.NewReplacer(pairs...)
}

func (d *detector) addHeader(at place, name, value string) {
	if isCredentialName(name) {
		d.addTemplate(at, value, alwaysSecret)
	} else if !publicHeader.MatchString(name) && !idName.MatchString(name) {
		d.addTemplate(at, value, nearSecret)
	}
}

func isSaved(field string) bool { return field == "Values" || field == "Saved" }

// addTemplate takes a template in a place of some strength. It adds the constant parts, and notes the use of the vars.
func (d *detector) addTemplate(at place, text string, s strength) {
	actions := templateAction.FindAllString(text, -1)
	if len(actions) == 0 && s.acceptsAsSetting(strings.TrimSpace(text)) {
		d.add(at, text)
	}
	if len(actions) == 0 || s == noCredential {
		return
	}
	for _, m := range varReference.FindAllStringSubmatch(text, -1) {
		uses := d.varUse
		if isSaved(m[1]) {
			uses = d.savedUse
		}
		uses[m[2]] = max(uses[m[2]], s)
	}
	for _, part := range templateAction.Split(text, -1) {
		if looksRandom(part) || s == alwaysSecret && strings.ContainsFunc(part, unicode.IsDigit) && hasMixedCharacters(part) {
			d.add(at, part)
		}
	}
	for _, quoted := range stringLiteral.FindAllString(varReference.ReplaceAllString(strings.Join(actions, ""), ""), -1) {
		start := max(strings.Index(quoted, ":"), 0) + 1 // as in {{base64 "NAME:PASSWORD"}}
		if password := quoted[start : len(quoted)-1]; s.acceptsAsSetting(password) && !strings.Contains(password, "%s") {
			d.add(at.after(" "+quoted[:start]), password)
		}
	}
}
