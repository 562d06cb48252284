package reports

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"chaosctl/internal/files/private"
)

// CampaignFile is the name of the file with the settings of a campaign. It is written before the
// first cycle. It is private, because it has the description and the arguments.
const CampaignFile = "campaign.json"

// WriteCampaign writes the settings of a campaign.
func WriteCampaign(dir string, campaign any) error {
	return writeWithFormat(filepath.Join(dir, CampaignFile), private.FileMode, campaign)
}

// ReadCampaign reads the settings that WriteCampaign wrote. It ignores those that the value has no field
// for. A caller that runs the campaign must refuse them instead: it reads a json.RawMessage and decodes that strictly.
func ReadCampaign(dir string, into any) error {
	var settings map[string]json.RawMessage
	if err := readJSON(dir, CampaignFile, &settings); err != nil {
		return err
	}
	delete(settings, schemaKey)
	delete(settings, formatKey)
	delete(settings, writtenByKey)
	text, err := encodeJSON(settings, "")
	if err == nil {
		err = json.Unmarshal(text, into)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", filepath.Join(dir, CampaignFile), err)
	}
	return nil
}
