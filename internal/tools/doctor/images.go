package doctor

import (
	"context"
	"errors"

	"chaosctl/cluster/sandbox"
	"chaosctl/internal/sys/child"
	"chaosctl/internal/sys/container"
	"chaosctl/internal/sys/procs"
	"chaosctl/internal/sys/subid"
	"chaosctl/runner/event"
)

const imageProgram = "probe-images"

// Images starts a container in a sandbox, and returns a line that says whether this host can run images.
func Images(ctx context.Context, executable string) string {
	result := event.Event{Error: "the probe ended without a result"}
	running, err := child.Start(ctx, child.Options{Executable: executable, Program: imageProgram, Sandboxed: true}, struct{}{})
	if err == nil {
		err = running.Events(func(e event.Event) { result = e })
	}
	if err == nil && result.Error != "" {
		err = errors.New(result.Error)
	}
	if err != nil {
		reason, _ := explain(err)
		return "Images and Compose: no (" + reason + "). They need overlayfs and pid namespaces, but no crun or daemon."
	}
	users := "several users"
	if _, err := subid.Find(); err != nil {
		users = "one user; for images that change users, " + err.Error()
	} else if procs.HasOneUser() {
		users = "one user, like the user namespace in which chaosctl runs"
	}
	return "Images and Compose: yes (overlayfs, pid namespaces, " + users + "). They need no crun or daemon."
}

func probeImages(_ context.Context, _ struct{}, parent *child.Parent) error {
	if err := sandbox.Enter(); err != nil {
		return err
	}
	result := event.Event{Type: event.FaultProbed}
	if err := container.CheckHost(probeDir); err != nil {
		result.Error = err.Error()
	}
	return parent.Emit(result)
}
