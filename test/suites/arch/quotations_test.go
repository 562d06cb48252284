package arch_test

import (
	"go/ast"
	"go/token"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// TestTroubleshootingQuotesExistingMessages looks for each quoted message in the strings of the product. On the page, "…" stands for
// a part that varies.
func TestTroubleshootingQuotesExistingMessages(t *testing.T) {
	t.Parallel()
	messages := quotedMessages(readFile(t, "../../../docs/guides/troubleshooting.md"))
	if len(messages) < 40 {
		t.Errorf("found only %d messages", len(messages))
	}
	literals := productStrings(t)
	boundary := regexp.MustCompile(`…|: `) // a colon joins wrapped errors
	for _, message := range messages {
		for _, part := range boundary.Split(message, -1) {
			part = strings.Trim(part, " :()")
			if !strings.Contains(literals, part) {
				t.Errorf("the page quotes %q, but no message contains %q", message, part)
			}
		}
	}
}

// quotedMessages returns the code spans in the first column of each table, and the lines of each block of text.
func quotedMessages(page string) (messages []string) {
	codeSpan := regexp.MustCompile("`([^`]+)`")
	for _, cell := range regexp.MustCompile(`(?m)^\|[^|]+`).FindAllString(page, -1) {
		for _, span := range codeSpan.FindAllStringSubmatch(cell, -1) {
			messages = append(messages, span[1])
		}
	}
	for _, block := range regexp.MustCompile("(?s)```text\n(.*?)\n```").FindAllStringSubmatch(page, -1) {
		messages = append(messages, strings.Split(block[1], "\n")...)
	}
	return messages
}

// productStrings joins the string literals outside tests without a separator, because a long message is a sum of several.
func productStrings(t *testing.T) string {
	t.Helper()
	var all strings.Builder
	collect := func(n ast.Node) bool {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			value, err := strconv.Unquote(literal.Value)
			if err != nil {
				t.Fatal(err)
			}
			all.WriteString(value)
		}
		return true
	}
	for _, p := range listPackages(t) {
		if strings.HasPrefix(p.path(), "test/") {
			continue
		}
		for _, file := range readSources(t, p) {
			ast.Inspect(file.tree, collect)
		}
	}
	return all.String()
}
