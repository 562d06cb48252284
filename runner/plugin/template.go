package plugin

import "embed"

//go:embed templates
var templates embed.FS

// Languages returns those for which there is a Template.
func Languages() []string { return []string{"python", "shell", "go"} }

// Template returns the source of a fault that stops a node, or false for an unknown language.
func Template(language string) (string, bool) {
	text, err := templates.ReadFile("templates/" + language + ".txt")
	return string(text), err == nil
}
