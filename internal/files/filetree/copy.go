package filetree

import (
	"context"
	"fmt"
	"os/exec"
)

// Copy copies the content of a folder into another one on this host, with owners, times, links and holes.
func Copy(ctx context.Context, from, to string) error {
	output, err := exec.CommandContext(ctx, "cp", "-a", from+"/.", to).CombinedOutput()
	if err != nil {
		return fmt.Errorf("copy %s: %w: %.200s", from, err, output)
	}
	return nil
}
