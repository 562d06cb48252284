package secret

import (
	"encoding/base64"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
)

const action = `\{\{.*?\}\}`

var (
	publicHeader   = regexp.MustCompile(`(?i)^(accept.*|content-.*|cache-control|connection|host|idempotency-key|if-.*|origin|prefer|referer|user-agent)$`)
	urlUser        = regexp.MustCompile(`://((?:` + action + `|[^\s/"])+)@`)
	urlParameter   = regexp.MustCompile(`(?i)[?&][\w.-]*` + credentialWord + `=((?:` + action + `|[^\s&#"'])+)`)
	keyParameter   = regexp.MustCompile(`(?i)[?&][\w.-]*key=([^\s&#"'{]+)`) // a credential, or the key of a row
	urlText        = regexp.MustCompile(`(?:^[A-Z]+ /|://)(?:` + action + `|\S)+`)
	curlUser       = regexp.MustCompile(`\s(?:-u ?|--user[ =])["']?(?:` + action + `|[^\s:])*:((?:` + action + `|[^\s"'])+)`)
	curlHeader     = regexp.MustCompile(`\s(?:-H ?|--header[ =])(?:\\?["']([\w-]+):((?:` + action + `|[^"'\\\n])+)|([\w-]+):(\S+))`)
	templateAction = regexp.MustCompile(action)
	varReference   = regexp.MustCompile(`\.(Vars|Params|Values|Saved)(?:\.| +")(\w+)"?`)
	stringLiteral  = regexp.MustCompile("\"[^\"]*\"|`[^`]*`")
	authScheme     = regexp.MustCompile(`(?i)^(bearer|basic|token|apikey|digest)(\s+|$)`)
)

// maxParseCost bounds tokens times bytes, because the parser copies the path of each key.
const maxParseCost = 1 << 28

// addDescription reports whether it could read a description or a fault file.
func (d *detector) addDescription(text string) bool {
	tokens := lexer.Tokenize(strings.ReplaceAll(text, "\r\n", "\n"))
	if len(tokens)*len(text) > maxParseCost {
		return false
	}
	file, err := parser.Parse(tokens, 0)
	if err != nil {
		return false
	}
	for line := range strings.Lines(text) {
		_, comment, _ := strings.Cut(line, "#")
		d.addText(comment)
	}
	w := descriptionWalker{d, map[string]ast.Node{}, map[aliasUse]bool{}}
	for _, document := range file.Docs {
		w.walk(document.Body, "", "")
	}
	return true
}

type descriptionWalker struct {
	*detector
	anchors map[string]ast.Node
	seen    map[aliasUse]bool // so that aliases of aliases take no exponential time
}

type aliasUse struct {
	target      ast.Node
	parent, key string
}

// walk visits the value of a key, given the key above it.
func (w descriptionWalker) walk(node ast.Node, parent, key string) {
	isVar := parent == "vars" || parent == "params"
	switch n := node.(type) {
	case *ast.AnchorNode:
		w.walk(n.Value, parent, key)
		w.anchors[n.Name.GetToken().Value] = n.Value
	case *ast.AliasNode:
		if use := (aliasUse{w.anchors[n.Value.GetToken().Value], parent, key}); !w.seen[use] {
			w.seen[use] = true
			w.walk(use.target, parent, key)
		}
	case *ast.TagNode:
		w.walk(n.Value, parent, key)
	case *ast.LiteralNode:
		w.walk(n.Value, parent, key)
	case *ast.SequenceNode:
		for _, element := range n.Values {
			w.walk(element, parent, key)
		}
	case *ast.MappingNode:
		for _, entry := range n.Values {
			if name := entry.Key.GetToken().Value; entry.Key.IsMergeKey() || isVar && (name == "default" || name == "values") {
				w.walk(entry.Value, parent, key)
			} else if !isVar {
				w.walk(entry.Value, key, name)
			}
		}
	case *ast.NullNode, *ast.BoolNode:
	case ast.ScalarNode:
		text := n.GetToken().Value
		switch w.addText(text); {
		case isVar:
			w.varValue[key] = append(w.varValue[key], text)
		case parent == "headers":
			w.addHeader(key, text)
		case parent == "env" && isCredentialName(key):
			w.addTemplate(text, inCredential)
		case parent == "env" && relatedName.MatchString(key):
			w.addTemplate(text, inHeader)
		}
	}
}

// addText finds URLs, assignments, and the headers and logins in commands such as curl.
func (d *detector) addText(text string) {
	for _, m := range urlUser.FindAllStringSubmatch(text, -1) {
		user, password, hasPassword := strings.Cut(m[1], ":")
		d.addTemplate(user, inHeader)
		if !hasPassword && !slices.Contains([]string{"postgres", "default", "root"}, user) {
			password = user // a token
		}
		d.addTemplate(password, inCredential)
	}
	for _, m := range slices.Concat(urlParameter.FindAllStringSubmatch(text, -1), curlUser.FindAllStringSubmatch(text, -1)) {
		d.addTemplate(m[1], inCredential)
	}
	for _, value := range namedCredentials(text) {
		d.addTemplate(value, inAssignment)
	}
	for _, m := range keyParameter.FindAllStringSubmatch(text, -1) {
		d.addTemplate(m[1], inURL)
	}
	for _, m := range curlHeader.FindAllStringSubmatch(text, -1) {
		d.addHeader(m[1]+m[3], m[2]+m[4])
	}
	for _, address := range urlText.FindAllString(text, -1) {
		d.addVars(address, inURL)
	}
}

func (d *detector) addHeader(name, value string) {
	if isCredentialName(name) {
		d.addTemplate(value, inCredential)
	} else if !publicHeader.MatchString(name) && !idName.MatchString(name) {
		d.addTemplate(value, inHeader)
	}
}

func (d *detector) addVars(text string, use varUse) {
	for _, m := range varReference.FindAllStringSubmatch(text, -1) {
		uses := d.varUse
		if m[1] == "Values" || m[1] == "Saved" {
			uses = d.savedUse
		}
		uses[m[2]] = max(uses[m[2]], use)
	}
}

// addTemplate adds the vars and the constant parts of a template.
func (d *detector) addTemplate(text string, use varUse) {
	d.addVars(text, use)
	parts := templateAction.Split(text, -1)
	for _, code := range templateAction.FindAllString(text, -1) {
		for _, quoted := range stringLiteral.FindAllString(varReference.ReplaceAllString(code, ""), -1) {
			parts = append(parts, quoted[1:len(quoted)-1])
		}
	}
	for _, part := range parts {
		if use == inCredential || use == inAssignment && isDistinctive(part) || looksRandom(part) {
			d.addValue(part)
		}
	}
}

// addValue adds a credential, and the parts of it that a service may print alone.
func (d *detector) addValue(value string) {
	value = authScheme.ReplaceAllString(strings.TrimSpace(value), "")
	if !strings.ContainsFunc(value, unicode.IsLetter) && !strings.ContainsFunc(value, unicode.IsDigit) {
		return
	}
	d.values = append(d.values, value)
	if decoded, err := url.PathUnescape(value); err == nil {
		d.values = append(d.values, decoded)
	}
	if login, err := base64.StdEncoding.DecodeString(value); err == nil {
		value = string(login)
	}
	for pair := range strings.SplitSeq(value, ";") { // NAME:PASSWORD, or cookies
		if i := strings.IndexAny(pair, ":="); i >= 0 && len(pair)-i > MinSearched {
			d.values = append(d.values, pair[i+1:])
		}
	}
}
