package memory

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// KeyImportedFrom is the metadata key with the author that a memory had before an import.
const KeyImportedFrom = "imported_from_agent_id"

// IsOverwritten reports whether an import loses something of the existing memory with its title. It loses nothing if both are equal, or if the
// imported one is later and only continues the content. A later time alone proves nothing: the other side may have changed only the
// priority of an old text.
func IsOverwritten(existing, imported Memory) bool {
	hasSameLabels := slices.Equal(existing.Tags, imported.Tags) && bytes.Equal(withoutAuthors(existing.Metadata), withoutAuthors(imported.Metadata))
	if CompareTimes(imported.UpdatedAt, existing.UpdatedAt) <= 0 {
		return !hasSameLabels || existing.Content != imported.Content
	}
	return !hasSameLabels || !strings.HasPrefix(imported.Content, existing.Content)
}

// withoutAuthors removes the keys that an import may change by itself.
func withoutAuthors(metadata json.RawMessage) json.RawMessage {
	return SetMetadataKey(SetMetadataKey(metadata, KeyAgentID, nil), KeyImportedFrom, nil)
}
