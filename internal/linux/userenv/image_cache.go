package userenv

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// ImageCacheVariable names the folder for container images.
const ImageCacheVariable = "CHAOSCTL_IMAGE_CACHE"

// ImageCache returns the folder for container images. Each user has their own, because sudo may keep the home folder.
func ImageCache() string {
	if dir := os.Getenv(ImageCacheVariable); dir != "" {
		absolute, _ := filepath.Abs(dir) // without a working directory, no campaign runs
		return absolute
	}
	parent, err := os.UserCacheDir()
	isHidden := strings.HasPrefix(parent, "/run/") // a sandbox has its own
	if err != nil || isHidden || unix.Access(parent, unix.W_OK) != nil && unix.Access(filepath.Dir(parent), unix.W_OK) != nil {
		parent = os.TempDir()
	}
	return filepath.Join(parent, fmt.Sprint("chaosctl-images-", os.Geteuid()))
}
