package runner

import (
	"context"
	"errors"
	"io"
	"slices"

	"chaosctl/cluster/process/image"
	"chaosctl/cluster/system"
	"chaosctl/internal/linux/subid"
)

// ImageUpgrade names the image that an upgrade replaces, and the next one.
type ImageUpgrade struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// FetchImages unpacks the images of a system on this host, and pins those that the campaign has not pinned yet.
func (c *Campaign) FetchImages(ctx context.Context, service system.Kind, progress io.Writer) error {
	names := service.Images
	if len(names) == 0 {
		return nil
	}
	if len(c.Hosts) > 0 {
		return &FieldError{Field: "hosts", Problem: "images run only in the sandbox: use workers to spread their cycles over hosts"}
	}
	if c.Upgrade.To != "" && !slices.Contains(names, c.Upgrade.To) {
		names = append(slices.Clip(names), c.Upgrade.To)
	}
	cache := image.UserCache()
	cache.Progress, cache.Copies = progress, c.copies
	pins, errs := make([]image.Pin, len(names)), make([]error, len(names))
	for i, name := range names {
		pins[i].Name = name
		if known := slices.IndexFunc(c.Images, func(p image.Pin) bool { return p.Name == name }); known >= 0 {
			pins[i] = c.Images[known]
		} else if service.BuildImage != nil {
			if err := service.BuildImage(ctx, name, progress); err != nil {
				return &image.Error{Name: name, Err: err}
			}
		}
		pins[i], errs[i] = cache.Fetch(ctx, pins[i], c.Folder)
	}
	err := errors.Join(errs...)
	if err == nil {
		c.Images = pins
	}
	return err
}

// ImageNotes says what the containers of this host cannot test.
func (c Campaign) ImageNotes() []string {
	if len(c.Images) == 0 {
		return nil
	}
	if _, err := subid.Find(); err != nil {
		return []string{"containers on this host have one user, who owns all files, so permissions are untested: " + err.Error()}
	}
	return nil
}

// ImageFolders returns the folders of the pinned images by their names.
func (c Campaign) ImageFolders() map[string]string {
	folders := map[string]string{}
	for i, dir := range image.Dirs(c.Images) {
		folders[c.Images[i].Name] = dir
	}
	return folders
}
