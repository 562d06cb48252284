package transfer

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/memory"
)

// memoryJSON returns an exported memory with one replacement.
func memoryJSON(old, changed string) string {
	const text = `{"id":"i","tier":"mid","namespace":"n","title":"t","content":"c","tags":["x"],"priority":5,"confidence":0.5,"source":"cli",` +
		`"access_count":3,"created_at":"2024-01-01T00:00:00+00:00","updated_at":"2024-01-02T00:00:00Z"}`
	if !strings.Contains(text, old) {
		panic(old + " is not in the JSON text")
	}
	return strings.Replace(text, old, changed, 1)
}

func readAll(text string) (rows []memory.Memory, links exportedLinks, err error) {
	links, err = readExport(strings.NewReader(text), func(m memory.Memory) error { rows = append(rows, m); return nil })
	return rows, links, err
}

// TestReadExport checks that neither the order of keys nor unknown keys matter.
func TestReadExport(t *testing.T) {
	t.Parallel()
	full := memoryJSON(`"id":"i"`, `"id":"j","last_accessed_at":"x","expires_at":null,"metadata":{"a":[1]},"more":{"b":2}`)
	rows, links, err := readAll(`{"links":[{"source_id":"i","target_id":"j","relation":"supersedes","created_at":"x"}],"count":7,"memories":[` +
		memoryJSON("i", "i") + "," + full + "]}\n")
	if err != nil {
		t.Fatal(err)
	}
	accessed := "x"
	first := memory.Memory{
		ID: "i", Tier: "mid", Namespace: "n", Title: "t", Content: "c", Tags: []string{"x"}, Priority: 5, Confidence: 0.5, Source: "cli",
		AccessCount: 3, CreatedAt: "2024-01-01T00:00:00+00:00", UpdatedAt: "2024-01-02T00:00:00Z", Metadata: []byte("{}"),
	}
	second := first
	second.ID, second.LastAccessedAt, second.Metadata = "j", &accessed, []byte(`{"a":[1]}`)
	if diff := cmp.Diff([]memory.Memory{first, second}, rows); diff != "" {
		t.Errorf("memories (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]memory.Link{{SourceID: "i", TargetID: "j", Relation: "supersedes", CreatedAt: "x"}}, links.valid); diff != "" {
		t.Errorf("links (-want +got):\n%s", diff)
	}
	const good = `{"source_id":"i","target_id":"j","relation":"supersedes"}`
	for text, want := range map[string][2]int{ // valid and malformed links
		`null`: {0, 0}, `{}`: {0, 1}, `7`: {0, 1}, `[7,null,` + good + `]`: {1, 2}, `[` + good + `,{"source_id":"i"}]`: {1, 1},
		`[{"source_id":"i","target_id":"j","relation":null,"created_at":"x"}]`: {0, 1},
	} {
		if _, links, err := readAll(`{"memories":[],"links":` + text + `}`); [2]int{len(links.valid), len(links.malformed)} != want || err != nil {
			t.Errorf("links %s: %v, %v, want %v", text, links, err, want)
		}
	}
}

func TestMalformedExport(t *testing.T) {
	t.Parallel()
	cases := map[string]string{
		``: "not JSON: unexpected EOF", `nope`: "not JSON: ", `{`: "not JSON: ", `{"memories":[`: "not JSON: ", `{"memories":[]`: "not JSON: ",
		`{"memories":[]} {}`: "unexpected data after", `{"memories":[]} x`: "not JSON: ", `{"memories":[],"links":[}`: "not JSON: ",
		`[]`: "must be a JSON object with a list", `5`: "must be a JSON object with a list", `{}`: "must be a JSON object with a list", `{"Memories":[]}`: "must be a JSON object with a list",
		`{"memories":null}`: "must be a JSON object with a list", `{"memories":{}}`: "must be a JSON object with a list", `{"memories":"x"}`: "must be a JSON object with a list",
		`{"memories":[],"memories":[]}`: "two lists",
		`{"memories":[7]}`:              "memory 1 of the export: json: cannot unmarshal number",
		`{"memories":[null]}`:           "memory 1 of the export: missing field `id`",
		`{"memories":[` + memoryJSON("i", "i") + "," + memoryJSON(`"c"`, "\"\xff\"") + `]}`: "memory 2 of the export: line 1: the byte 0xFF is not valid UTF-8",
		`{"memories":[` + memoryJSON(`"c"`, `"\ud800"`) + `]}`:                              "memory 1 of the export: lone surrogate",
		`{"memories":[` + memoryJSON(`"c"`, `"c`) + `]}`:                                    "memory 1 of the export: ",
	}
	for field, values := range map[string]string{
		`"id":"i"`: `5`, `"tier":"mid"`: `"huge" 5`, `"namespace":"n"`: `[]`, `"title":"t"`: `{}`, `"content":"c"`: `true`, `"tags":["x"]`: `"x" [5] {}`,
		`"priority":5`: `"5" 5.5 2147483648`, `"confidence":0.5`: `"x" 1e999`, `"source":"cli"`: `5`, `"access_count":3`: `3.5 9223372036854775808`,
		`"created_at":"2024-01-01T00:00:00+00:00"`: `5`, `"updated_at":"2024-01-02T00:00:00Z"`: `5`,
	} {
		name, _, _ := strings.Cut(field, ":")
		cases[`{"memories":[`+memoryJSON(field, `"x":1`)+`]}`] = "missing field `" + strings.Trim(name, `"`) + "`"
		cases[`{"memories":[`+memoryJSON(field, strings.ToUpper(name)+":5")+`]}`] = "missing field `" + strings.Trim(name, `"`) + "`"
		for _, value := range append(strings.Fields(values), "null") {
			cases[`{"memories":[`+memoryJSON(field, name+":"+value)+`]}`] = "memory 1 of the export: "
		}
	}
	cases[`{"memories":[`+memoryJSON(`"id":"i"`, `"id":"i","expires_at":5`)+`]}`] = "field `expires_at`"
	for text, want := range cases {
		if _, _, err := readAll(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestTruncatedExport(t *testing.T) {
	t.Parallel()
	whole := `{ "memories": [ ` + memoryJSON("i", "i") + ` , ` + memoryJSON("i", "i") + ` ] , "links": [] }`
	for length := range len(whole) {
		if _, _, err := readAll(whole[:length]); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("%s: got %v, want %v", whole[:length], err, io.ErrUnexpectedEOF)
		}
	}
}

// TestReadExportStops returns an error from the callback.
func TestReadExportStops(t *testing.T) {
	t.Parallel()
	stop, count := errors.New("enough"), 0
	rest := strings.Repeat(","+memoryJSON("i", "i"), 9)
	_, err := readExport(strings.NewReader(`{"memories":[`+memoryJSON("i", "i")+rest+`]}`), func(memory.Memory) error {
		if count++; count == 3 {
			return stop
		}
		return nil
	})
	if !errors.Is(err, stop) || count != 3 {
		t.Errorf("%d memories, %v", count, err)
	}
}

// FuzzExport reads arbitrary text. Every memory must have a valid tier and metadata.
func FuzzExport(f *testing.F) {
	f.Add([]byte(`{"memories":[` + memoryJSON("i", "i") + `],"links":[{"source_id":"i","target_id":"j","relation":"supersedes","created_at":"x"}]}`))
	f.Add([]byte(`{"links":7,"memories":[]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		rows, _, err := readAll(string(text))
		if err != nil {
			return
		}
		for _, m := range rows {
			if memory.ValidateTier(m.Tier) != nil || m.Metadata == nil {
				t.Errorf("%+v", m)
			}
		}
	})
}
