package original

import (
	"encoding/json"
	"fmt"

	"github.com/google/uuid"

	"chaosctl/server/internal/memory"
)

// Auto-consolidate of ai-memory 0.6.0 writes contents that are longer than a memory may be. Such a row becomes several memories.
// The first one keeps the id and the title.

// Metadata keys of the parts.
const (
	keyPart   = "part"    // 2 for the second one
	keyParts  = "parts"   // their number
	keyPartOf = "part_of" // the id of the first one
)

// takePart returns a part of a memory. The number of the first one is 0.
func takePart(m memory.Memory, number int) memory.Memory {
	parts := memory.SplitContent(m.Content)
	if len(parts) == 1 {
		return m
	}
	m.Content = parts[number]
	m.Metadata = memory.SetMetadataKey(m.Metadata, keyPart, json.RawMessage(fmt.Sprint(number+1)))
	m.Metadata = memory.SetMetadataKey(m.Metadata, keyParts, json.RawMessage(fmt.Sprint(len(parts))))
	if number > 0 {
		id, _ := memory.EncodeJSON(m.ID) // strings always encode
		m.Metadata = memory.SetMetadataKey(m.Metadata, keyPartOf, id)
	}
	m.Title, m.ID = partTitle(m.Title, m.ID, number), partID(m.ID, number)
	return m
}

// partID returns an id that is the same in every migration.
func partID(id string, number int) string {
	if number == 0 {
		return id
	}
	return uuid.NewSHA1(uuid.Nil, fmt.Appendf(nil, "%s part %d", id, number+1)).String()
}

// partTitle adds the end of the id, as validTitle does.
func partTitle(title, id string, number int) string {
	if number == 0 {
		return title
	}
	return withSuffix(title, fmt.Sprintf(" [%s part %d]", endOf(id), number+1))
}
