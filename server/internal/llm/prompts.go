package llm

import (
	"context"
	"fmt"
	"strings"

	"chaosctl/internal/input/clip"
	"chaosctl/server/internal/memory"
)

const (
	maxQueryTerms  = 16
	maxTags        = 8
	maxPromptBytes = 16 << 10 // of each text in a prompt, except for summaries
)

// ExpandQuery returns other search terms for a query.
func (c *Client) ExpandQuery(ctx context.Context, query string) ([]string, error) {
	answer, err := c.chat(ctx,
		"Expand a search query. Answer with up to 8 other search terms that mean much the same, one a line, and nothing else.",
		"Expand this search query: "+truncate(query))
	if err != nil {
		return nil, err
	}
	return parseList(answer, maxQueryTerms, memory.MaxTag), nil
}

// SuggestTags returns up to 8 tags for a memory, in lower case.
func (c *Client) SuggestTags(ctx context.Context, title, content string) ([]string, error) {
	answer, err := c.chat(ctx,
		"Give tags for a note. Answer with up to 8 tags of one or two words in lower case, one a line, and nothing else.",
		"Tags for this note.\nTitle: "+truncate(title)+"\nContent: "+truncate(content))
	if err != nil {
		return nil, err
	}
	return parseList(strings.ToLower(answer), maxTags, memory.MaxTag), nil
}

// Contradicts reports whether two texts contradict each other. It returns ErrAmbiguousAnswer if the model answers
// neither yes nor no.
func (c *Client) Contradicts(ctx context.Context, a, b string) (bool, error) {
	answer, err := c.chat(ctx,
		"Decide whether two notes contradict each other: whether they cannot both be true. Answer with yes or no, and nothing else.",
		"Do these notes contradict each other?\nNote A: "+truncate(a)+"\nNote B: "+truncate(b))
	if err != nil {
		return false, err
	}
	return parseYesNo(answer)
}

// Summarize returns one shorter text for several texts of at most memory.MaxContent bytes together. The summary may
// replace them, so it truncates neither the texts nor the answer.
func (c *Client) Summarize(ctx context.Context, texts []string) (string, error) {
	var prompt strings.Builder
	prompt.WriteString("Sum these notes up:\n")
	size := 0
	for i, text := range texts {
		size += len(text)
		fmt.Fprintf(&prompt, "Note %d: %s\n", i+1, text)
	}
	if size > memory.MaxContent {
		return "", fmt.Errorf("the memories are too long for the language model (%d bytes, limit: %d): choose fewer, or pass a summary",
			size, memory.MaxContent)
	}
	answer, err := c.chat(ctx,
		"Sum notes up in one that keeps every fact, name and number, and says nothing twice. Answer with its text, and nothing else.",
		prompt.String())
	if err != nil {
		return "", err
	}
	summary := strings.TrimSpace(memory.Sanitize(answer))
	if len(summary) > memory.MaxContent {
		return "", fmt.Errorf("the summary from %s is too long for a memory (%d bytes, limit: %d)", c.redactedURL, len(summary), memory.MaxContent)
	}
	return summary, nil
}

func truncate(text string) string { return clip.Head(text, maxPromptBytes) }
