package aimemory

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"

	"chaosctl/cluster"
)

// Every row that clients write has this source and this author.
const (
	source  = "chaos"
	agentID = "chaosctl"
)

// fields are the parts of a memory that clients can set, besides its key and its content.
type fields struct {
	Tags       json.RawMessage `json:"tags"`
	Metadata   json.RawMessage `json:"metadata"`
	Source     json.RawMessage `json:"source"`
	Tier       json.RawMessage `json:"tier"`
	Priority   json.RawMessage `json:"priority"`
	Confidence json.RawMessage `json:"confidence"`
}

// byName leaves out missing fields.
func (f fields) byName() map[string]string {
	values := make(map[string]string, 6)
	for name, text := range map[string]json.RawMessage{
		"tags": f.Tags, "metadata": f.Metadata, "source": f.Source, "tier": f.Tier, "priority": f.Priority, "confidence": f.Confidence,
	} {
		var value any
		if json.Unmarshal(text, &value) == nil {
			values[name] = canonical(value)
		}
	}
	return values
}

// canonical returns a JSON value as text. Equal values have equal texts.
func canonical(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		return err.Error() // differs from every valid value
	}
	return string(text)
}

// Fields implements cluster.FieldStore. A create that finds a memory does not lower its tier, priority and confidence. An update
// does not lower the tier.
func (a *Adapter) Fields() []cluster.Field {
	constant := func(value any) func(*rand.Rand) string {
		return func(*rand.Rand) string { return canonical(value) }
	}
	return []cluster.Field{
		{Name: "tags", Create: randomTags, Replace: randomTags, Update: randomTags},
		{Name: "metadata", Create: randomMetadata, Replace: randomMetadata, Update: randomMetadata},
		{Name: "source", Create: constant(source), Replace: constant(source)},
		{Name: "tier", Create: constant("mid"), Replace: constant("long"), Update: constant("long")},
		{Name: "priority", Create: randomPriority, Replace: constant(10), Update: randomPriority},
		{Name: "confidence", Create: randomConfidence, Replace: constant(1), Update: randomConfidence},
	}
}

func randomTags(r *rand.Rand) string {
	tags := make([]string, 1+r.IntN(3))
	for i := range tags {
		tags[i] = fmt.Sprintf("tag-%08x", r.Uint32())
	}
	return canonical(tags)
}

// randomMetadata includes the author, which the server adds to every memory.
func randomMetadata(r *rand.Rand) string {
	return canonical(map[string]any{"agent_id": agentID, "version": r.Uint32(), "nested": map[string]any{"ok": true, "list": []int{r.IntN(10)}}})
}

func randomPriority(r *rand.Rand) string   { return canonical(1 + r.IntN(10)) }
func randomConfidence(r *rand.Rand) string { return canonical(float64(r.IntN(1e6)) / 1e6) }
