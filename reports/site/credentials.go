package site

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

const (
	credentialWord = `(?:auth(?:orization|entication)?|token|secret|pass(?:w(?:or)?d|phrase)?|pwd?|credentials?|cookie|session(?:[-_]?id)?|sig(?:nature)?|jwt|` +
		`(?:api|app|access|auth|secret|private)[-_]?key)`
	action = `\{\{.*?\}\}`
)

var (
	credentialName = regexp.MustCompile(`(?i)` + credentialWord + `$`)
	publicHeader   = regexp.MustCompile(`(?i)^(accept.*|content-.*|cache-control|connection|host|if-.*|prefer|user-agent)$`)
	urlUser        = regexp.MustCompile(`://((?:` + action + `|[^\s/"])+)@`)
	urlParameter   = regexp.MustCompile(`(?i)[?&][\w.-]*` + credentialWord + `=((?:` + action + `|[^\s&#"'])+)`)
	keyParameter   = regexp.MustCompile(`(?i)[?&][\w.-]*key=([^\s&#"'{]+)`) // a credential, or the key of a row
	urlText        = regexp.MustCompile(`(?:^[A-Z]+ /|://)(?:` + action + `|\S)+`)
	curlUser       = regexp.MustCompile(`\s(?:-u ?|--user[ =])["']?(?:` + action + `|[^\s:])*:((?:` + action + `|[^\s"'])+)`)
	curlHeader     = regexp.MustCompile(`\s(?:-H ?|--header[ =])(?:\\?["']([\w-]+):((?:` + action + `|[^"'\\\n])+)|([\w-]+):(\S+))`)
	commentEntry   = regexp.MustCompile(`(?i)` + credentialWord + `: *["']?(?:bearer |basic )?([^\s"'{},]+)`)
	templateAction = regexp.MustCompile(action)
	varReference   = regexp.MustCompile(`\.(?:Vars|Params)(?:\.| +")(\w+)"?`)
	stringLiteral  = regexp.MustCompile("\"[^\"]*\"|`[^`]*`")
	authScheme     = regexp.MustCompile(`(?i)^(bearer|basic|token|apikey|digest)(\s+|$)`)
)

// credentials are the values in the settings of a campaign that look like credentials, but are not marked as secret.
type credentials struct {
	values   []string
	varValue map[string][]string // defaults and those of --set
	varUse   map[string]varUse
}

// varUse says how likely a var holds a credential, judging by where it is used.
type varUse int

const (
	inURL varUse = iota + 1
	inHeader
	inCredential
)

// maxParseCost bounds tokens times bytes, because the parser copies the path of each key.
const maxParseCost = 1 << 28

// addDescription reports whether it could read a description or a fault file.
func (c *credentials) addDescription(text string) bool {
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
		c.addText(comment)
		for _, m := range commentEntry.FindAllStringSubmatch(comment, -1) {
			c.addTemplate(m[1], inHeader)
		}
	}
	w := descriptionWalker{c, map[string]ast.Node{}, map[aliasUse]bool{}}
	for _, document := range file.Docs {
		w.walk(document.Body, "", "")
	}
	return true
}

type descriptionWalker struct {
	*credentials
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
		case parent == "env" && credentialName.MatchString(key):
			w.addTemplate(text, inCredential)
		}
	}
}

// addText finds URLs, and the headers and logins in commands such as curl.
func (c *credentials) addText(text string) {
	for _, m := range urlUser.FindAllStringSubmatch(text, -1) {
		user, password, hasPassword := strings.Cut(m[1], ":")
		if c.addTemplate(user, inHeader); !hasPassword && !slices.Contains([]string{"postgres", "default", "root"}, user) {
			password = user // a token
		}
		c.addTemplate(password, inCredential)
	}
	for _, m := range slices.Concat(urlParameter.FindAllStringSubmatch(text, -1), curlUser.FindAllStringSubmatch(text, -1)) {
		c.addTemplate(m[1], inCredential)
	}
	for _, m := range keyParameter.FindAllStringSubmatch(text, -1) {
		c.addTemplate(m[1], inURL)
	}
	for _, m := range curlHeader.FindAllStringSubmatch(text, -1) {
		c.addHeader(m[1]+m[3], m[2]+m[4])
	}
	for _, address := range urlText.FindAllString(text, -1) {
		c.addVars(address, inURL)
	}
}

func (c *credentials) addHeader(name, value string) {
	if credentialName.MatchString(name) {
		c.addTemplate(value, inCredential)
	} else if !publicHeader.MatchString(name) {
		c.addTemplate(value, inHeader)
	}
}

func (c *credentials) addVars(text string, use varUse) {
	for _, m := range varReference.FindAllStringSubmatch(text, -1) {
		c.varUse[m[1]] = max(c.varUse[m[1]], use)
	}
}

// addTemplate adds the vars and the constant parts of a template.
func (c *credentials) addTemplate(text string, use varUse) {
	c.addVars(text, use)
	parts := templateAction.Split(text, -1)
	for _, code := range templateAction.FindAllString(text, -1) {
		for _, quoted := range stringLiteral.FindAllString(varReference.ReplaceAllString(code, ""), -1) {
			parts = append(parts, quoted[1:len(quoted)-1])
		}
	}
	for _, part := range parts {
		if use == inCredential || looksRandom(part) {
			c.addValue(part)
		}
	}
}

// addValue adds a credential, and the parts of it that a service may print alone.
func (c *credentials) addValue(value string) {
	value = authScheme.ReplaceAllString(strings.TrimSpace(value), "")
	if !strings.ContainsFunc(value, unicode.IsLetter) && !strings.ContainsFunc(value, unicode.IsDigit) {
		return
	}
	c.values = append(c.values, value)
	if decoded, err := url.PathUnescape(value); err == nil {
		c.values = append(c.values, decoded)
	}
	if login, err := base64.StdEncoding.DecodeString(value); err == nil {
		value = string(login)
	}
	for pair := range strings.SplitSeq(value, ";") { // NAME:PASSWORD, or cookies
		if i := strings.IndexAny(pair, ":="); i >= 0 && len(pair)-i > minSearched {
			c.values = append(c.values, pair[i+1:])
		}
	}
}

// resolveVars adds the values of the vars that hold credentials. It returns the names of the vars that the site leaves out.
func (c *credentials) resolveVars() (hidden []string) {
	for name, values := range c.varValue {
		use := c.varUse[name]
		isCredential := use == inCredential || credentialName.MatchString(name) || use != 0 && slices.ContainsFunc(values, looksRandom)
		if isCredential || use == inHeader {
			hidden = append(hidden, name)
		}
		for _, value := range values {
			if isCredential {
				c.addValue(value)
			}
		}
	}
	return hidden
}

// looksRandom distinguishes a token from a setting such as "2", "quorum" or "read-committed".
func looksRandom(text string) bool {
	const short, long = 8, 16
	return len(text) >= long || len(text) >= short && strings.ContainsFunc(text, unicode.IsLetter) &&
		(strings.ContainsFunc(text, unicode.IsDigit) || strings.ToLower(text) != text && strings.ToUpper(text) != text)
}
