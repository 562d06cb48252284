package hostprobe

import (
	"context"
	"os"
	"path/filepath"

	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/process/container"
	"chaosctl/internal/files/filetree"
)

func mountDisk(ctx context.Context, dir string) error {
	pool, err := simdisk.NewPool(ctx)
	if err != nil {
		return err
	}
	defer pool.Close()
	disk, err := pool.Create(dir) // it also writes and syncs
	if err != nil {
		return err
	}
	return disk.Close()
}

func copyFiles(ctx context.Context, dir string) error {
	from := filepath.Join(dir, "from")
	to := filepath.Join(dir, "to")
	if err := os.MkdirAll(filepath.Join(from, "data"), 0o700); err != nil {
		return err
	}
	if err := filetree.Copy(ctx, from, to); err != nil {
		return err
	}
	_, err := os.Stat(filepath.Join(to, "data"))
	return err
}

func startContainer(_ context.Context, dir string) error { return container.CheckHost(dir) }
