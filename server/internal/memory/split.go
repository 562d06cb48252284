package memory

import (
	"strings"
	"unicode/utf8"
)

// SplitContent splits a content into parts of at most MaxContent bytes, at the ends of lines if possible.
func SplitContent(content string) (parts []string) {
	for len(content) > MaxContent {
		end := strings.LastIndexByte(content[:MaxContent], '\n') + 1
		if strings.TrimSpace(content[:end]) == "" {
			for end = MaxContent; !utf8.RuneStart(content[end]); {
				end--
			}
		}
		parts, content = append(parts, content[:end]), content[end:]
	}
	if len(parts) > 0 && strings.TrimSpace(content) == "" {
		return parts
	}
	return append(parts, content)
}
