package describe

import (
	_ "embed"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"text/template"

	"chaosctl/describe/internal/request"
)

// Protocols of Example.
const (
	HTTP     = "http"
	Commands = "command"
	Client   = "client"
)

var (
	//go:embed schema_sections.json
	schemaSections []byte
	//go:embed template_http.yaml
	httpTemplate string
	//go:embed template_command.yaml
	commandTemplate string
	//go:embed template_client.yaml
	clientTemplate string
	//go:embed template_client.py
	clientProgram string
)

// Example describes a service that is yet to be described in detail.
type Example struct {
	Protocol  string // HTTP, Commands or Client
	File      string // name of the definition
	Name      string // of the service
	Command   string // that starts a node
	Port      int
	HasHealth bool // the service answers GET /health
}

// Text returns a definition with comments.
func (e Example) Text() (string, error) {
	text := httpTemplate
	switch e.Protocol {
	case Commands:
		text = commandTemplate
	case Client:
		text = clientTemplate
	}
	e.Command = strconv.Quote(e.Command)
	text, err := fillTemplate(text, struct {
		Example
		ClientCommand string
	}{e, e.clientCommand()})
	if err != nil {
		return "", err
	}
	if _, err := Parse(text, "."); err != nil {
		return "", fmt.Errorf("the definition would be invalid: %w", err)
	}
	return text, nil
}

// fillTemplate uses other delimiters than the definition that it writes.
func fillTemplate(text string, data any) (string, error) {
	var out strings.Builder
	err := template.Must(template.New("").Delims("[[", "]]").Parse(text)).Execute(&out, data)
	return out.String(), err
}

// ClientProgram returns the path and the text of the program that a definition with the protocol Client names.
func (e Example) ClientProgram() (path, text string) {
	name := regexp.MustCompile(`\W`).ReplaceAllString(e.Name, "_") + "_client.py" // so that it needs no quotes
	if name == "chaos_client.py" {                                                // it would hide the helper
		name = "client.py"
	}
	return filepath.Join(filepath.Dir(e.File), name), clientProgram
}

func (e Example) clientCommand() string {
	path, _ := e.ClientProgram()
	return "python3 " + filepath.Base(path)
}

// Schema returns the JSON schema of definitions.
func Schema() []byte {
	schema, err := request.CompleteSchema(schemaSections)
	if err != nil {
		panic(err) // its inputs are part of the program
	}
	return schema
}
