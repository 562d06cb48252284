//go:build e2e

package compat_test

import (
	"os"
	"path/filepath"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/images"
)

const storeRequests = `write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /keys}
guarantees: {copies: 1}
`

// composeFile starts only if its job, volume, bind mount and variable work.
const composeFile = `services:
  prepare: {image: ./store.tar, command: sh /prepare.sh, volumes: ["data:/srv", "./prepare.sh:/prepare.sh:ro"]}
  db:
    image: ./store.tar
    expose: [80]
    environment: {DATA: "${COMPAT_DATA:-/srv}"}
    volumes: ["data:/srv"]
    depends_on: {prepare: {condition: service_completed_successfully}}
    healthcheck: {test: test -f /srv/prepared -a -f /srv/rows, interval: 100ms}
volumes: {data: {}}
`

// folderWithImage returns a new folder with store.tar.
func folderWithImage(t *testing.T, old programs) string {
	t.Helper()
	dir := t.TempDir()
	if err := gobuild.ProgramsOf(t.Context(), old.source, dir, old.testFolder(t, "e2e")+"/testdata/image/store"); err != nil {
		t.Fatal(err)
	}
	image := images.Image{
		Programs: []string{"sh", filepath.Join(dir, "store") + ":/bin/store"},
		Config:   v1.Config{Cmd: []string{"store"}, Env: []string{"DATA=/data"}, Volumes: map[string]struct{}{"/data": {}}},
	}
	if err := image.Write(filepath.Join(dir, "store.tar")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// checkImageCache replays a campaign whose image is left only in the cache of the release.
func checkImageCache(t *testing.T, old, current programs) {
	dir := folderWithImage(t, old)
	writeFile(t, filepath.Join(dir, "service.yaml"), "node: {image: ./store.tar, port: 80}\n"+storeRequests)
	old.record(t, dir, passed, "run", "--system", "service.yaml", "--fault", "kill", "--nodes", "1")
	glob(t, dir, imageCache+"/*")
	if err := os.Remove(filepath.Join(dir, "store.tar")); err != nil {
		t.Fatal(err)
	}
	checkFolder(t, old, current, dir, passed)
	current.output(t, dir, passed, "chaosctl", "replay", folder, "--cycle", "1")
}

func checkCompose(t *testing.T, old, current programs) {
	dir := folderWithImage(t, old)
	writeFile(t, filepath.Join(dir, "compose.yaml"), composeFile)
	writeFile(t, filepath.Join(dir, "prepare.sh"), "echo >/srv/prepared\n")
	writeFile(t, filepath.Join(dir, "service.yaml"), "compose: compose.yaml\nroles: {db: {}}\n"+storeRequests)
	old.record(t, dir, passed, "run", "--system", "service.yaml", "--fault", "kill(node=db)")
	checkFolder(t, old, current, dir, passed)
	current.output(t, dir, passed, "chaosctl", "replay", folder, "--cycle", "1")

	old.output(t, dir, 0, "chaosctl", "init", "--from", "compose.yaml", "guessed.yaml")
	current.output(t, dir, 0, "chaosctl", "plan", "--system", "guessed.yaml") // its requests are placeholders
}
