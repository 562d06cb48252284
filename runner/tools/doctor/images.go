package doctor

import (
	"context"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/subid"
)

// Images starts a container as a campaign does before its first cycle, and says whether a lab of this host can run images.
func Images(ctx context.Context, place lab.Kind) string {
	if !place.HasPrivateMounts() || place.Check != nil && place.Check(ctx) != nil {
		return "Images and Compose: no (they need a sandbox)."
	}
	if err := feature.Require(ctx, place.Host, feature.Containers); err != nil {
		return "Images and Compose: no (" + err.Error() + ")."
	}
	users := "several users"
	if _, err := subid.Find(); err != nil {
		users = "one user; for images that change users, " + err.Error()
	} else if procs.HasOneUser() {
		users = "one user, like the user namespace in which chaosctl runs"
	}
	limits := "yes"
	if err := feature.Require(ctx, place.Host, feature.LimitMemory, feature.LimitPIDs); err != nil {
		limits = "no (" + err.Error() + ")"
	}
	return "Images and Compose: yes (overlayfs, pid namespaces, " + users + "). They need no crun or daemon.\n" +
		"Limits of containers: " + limits + "."
}
