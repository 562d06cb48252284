package secret

import (
	"encoding/json"
	"reflect"
	"strings"
)

// storedSettings has the keys of Settings in the JSON of a campaign. All releases use them.
type storedSettings struct {
	Definition string            `json:"system_definition,omitempty"`
	Compose    string            `json:"system_compose,omitempty"`
	Set        map[string]string `json:"set,omitempty"`
	FaultFiles []map[string]any  `json:"fault_files,omitempty"`
}

func (s storedSettings) settings() Settings {
	settings := Settings{Descriptions: []string{s.Definition}, Compose: s.Compose, Set: s.Set}
	for _, file := range s.FaultFiles {
		text, _ := file["text"].(string)
		settings.Descriptions = append(settings.Descriptions, text)
	}
	return settings
}

// StoredSettings returns the Settings within the JSON of a campaign's settings, as far as that is intact.
func StoredSettings(campaign json.RawMessage) Settings {
	var stored storedSettings
	_ = json.Unmarshal(campaign, &stored)
	return stored.settings()
}

// EditStored changes the Settings within the JSON of a campaign's settings, and keeps all its other keys. It returns the JSON itself if
// nothing changes, or if that is damaged, which its reader reports.
func EditStored(campaign json.RawMessage, edit func(Settings) Settings) json.RawMessage {
	var all map[string]json.RawMessage
	var stored storedSettings
	if json.Unmarshal(campaign, &all) != nil || json.Unmarshal(campaign, &stored) != nil {
		return campaign
	}
	before := stored.settings()
	after := edit(before)
	if reflect.DeepEqual(before, after) {
		return campaign
	}
	for i, file := range stored.FaultFiles {
		if file != nil {
			file["text"] = after.Descriptions[i+1]
		}
	}
	changed, _ := json.Marshal(storedSettings{after.Descriptions[0], after.Compose, after.Set, stored.FaultFiles}) // it came from JSON
	_ = json.Unmarshal(changed, &all)
	edited, _ := json.Marshal(all)
	return edited
}

// SplitStored separates the keys of Settings from the others in the JSON of a campaign's settings. The former hold commands and their
// arguments, in which any word may be a credential. Other JSON than an object is public as a whole.
func SplitStored(campaign json.RawMessage) (public json.RawMessage, written map[string]json.RawMessage) {
	var all map[string]json.RawMessage
	if json.Unmarshal(campaign, &all) != nil {
		return campaign, nil
	}
	written = map[string]json.RawMessage{}
	for field := range reflect.TypeFor[storedSettings]().Fields() {
		key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if value, isSet := all[key]; isSet {
			written[key] = value
			delete(all, key)
		}
	}
	if len(written) == 0 {
		return campaign, nil
	}
	public, _ = json.Marshal(all) // it came from JSON
	return public, written
}

// PublicStored returns the JSON of a campaign's settings without credentials. A stored campaign may have them.
func PublicStored(campaign json.RawMessage) json.RawMessage {
	return EditStored(campaign, func(s Settings) Settings { return Detect(s).Public })
}
