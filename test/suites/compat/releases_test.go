//go:build e2e

package compat_test

import (
	"testing"

	"chaosctl/test/support/needs"
)

// releases lists the released commits, oldest first. docs/contributing/releasing.md says how to add one.
func releases() []release {
	return []release{
		{commit: "b1b88a4"},
		{commit: "b5d19777"},
		{commit: "fcdceb1c"},
		{commit: "353e685b", hasImages: true},
		{commit: "36205301", hasImages: true, hasReproducers: true},
		{commit: "a8a2e4dd", hasImages: true, hasReproducers: true, hasChains: true},
		{commit: "7dbf5638", hasImages: true, hasReproducers: true, hasChains: true, hasRequests: true},
		{commit: "492d6fd2", hasImages: true, hasReproducers: true, hasChains: true, hasRequests: true, hasRoles: true},
		{commit: "47450916", hasImages: true, hasReproducers: true, hasChains: true, hasRequests: true, hasRoles: true, hasRaces: true, hasStoredFiles: true},
	}
}

func newestRelease() release { return releases()[len(releases())-1] }

// release is a commit on which users rely.
type release struct {
	commit    string
	hasImages bool // and all else that came with them: the search, applications, Compose files and attached containers
	// hasReproducers also stands for known failures, profiles, logins, drivers, watches, locks and the plain lab.
	hasReproducers bool
	// hasChains also stands for controls, narrowed known failures, the disk model and archives.
	hasChains bool
	// hasRequests also stands for trials, recordings of a whole life and crash points of commands.
	hasRequests bool
	// hasRoles stands for roles and guilty requests in failures, differences of databases, and the problems of commands and migrations.
	hasRoles bool
	// hasRaces also stands for damage that fails by default, duplicates at providers, sweeps of suites, withheld credentials,
	// consent for each fault, and the disk model for root.
	hasRaces bool
	// hasStoredFiles says that testdata/releases has the files of its samples.
	hasStoredFiles bool
}

// TestReleases builds each release, lets its programs write and print, and gives the results to the programs of this tree.
func TestReleases(t *testing.T) {
	needs.Long(t)
	if !*store { // else TestStoredFiles must wait for the new files
		t.Parallel()
	}
	current := buildPrograms(t, root)
	for _, r := range releases() {
		isNewest := r == newestRelease() // its examples are the contract
		if *store && !isNewest {
			continue
		}
		t.Run(r.commit, func(t *testing.T) {
			t.Parallel()
			old := buildPrograms(t, checkOut(t, r.commit))
			for _, s := range samples(r) {
				t.Run(s.name, func(t *testing.T) {
					t.Parallel()
					s.check(t, r, old, current)
				})
			}
			if *store {
				return
			}
			run := func(name string, applies bool, check func(t *testing.T, old, current programs)) {
				if applies {
					t.Run(name, func(t *testing.T) {
						t.Parallel()
						check(t, old, current)
					})
				}
			}
			run("examples", isNewest, checkExamples)

			run("postgres", old.hasCommand(t, "ai-memory", "migrate"), checkPostgres)
			run("upgrade", true, checkRollingUpgrade)
			run("upgrade_campaign", true, checkUpgradeCampaign)
			run("refused_deletes", r.commit == "b5d19777", checkRefusedDeletes)
			run("release_gate", old.hasCommand(t, "chaosctl", "campaign"), checkReleaseGate)
			run("descriptions", old.hasCommand(t, "chaosctl", "init"), checkDescriptions)
			run("pages", old.hasCommand(t, "chaosctl", "serve"), checkPages)

			isExtensible := old.hasCommand(t, "chaosctl", "plugin") // all of these came with the same release
			run("plugins", isExtensible, checkPlugins)
			run("plugin_protocol", isExtensible, checkPluginProtocol)
			run("clients", isNewest, checkClients)
			run("transactions", isExtensible, checkHistories("append"))
			run("queues", isExtensible, checkHistories("queue"))
			run("recipes", isExtensible, checkRecipes)
			run("attach", isExtensible, checkAttach(r))
			run("journals", isExtensible, checkJournals)
			run("workers", isExtensible, checkWorkers)

			run("search", r.hasImages, checkSearch)
			run("application", r.hasImages, checkApplication)
			run("compose", r.hasImages, checkCompose)
			run("image_cache", r.hasImages, checkImageCache)
			run("container_journals", r.hasImages, checkContainerJournals)

			run("reproducers", r.hasReproducers, checkReproducers)
			run("profile", r.hasReproducers, checkProfile)

			run("controls", r.hasChains, checkControls)
			run("narrowed_entry", r.hasChains, checkNarrowedEntry)
			run("drive", r.hasChains, checkPowerCut(r, "drive", "sandbox"))
			run("disk_model", r.hasChains, checkPowerCut(r, "model", "plain"))
			run("recording", r.hasChains, checkRecording)
			run("loss_in_chain", r.hasChains, checkLossInChain)
			run("early_invariant", r.hasChains, checkEarlyInvariant)
			run("proof_of_fix", r.hasChains, checkProofOfFix)

			run("http_request", r.hasRequests, checkRequest("http", "POST /charges/*"))
			run("redis_request", r.hasRequests, checkRequest("redis", "RPUSH charges"))
			run("exchange", r.hasRequests, checkRequest("unknown", "exchange 3"))
			run("whole_life", r.hasRequests, checkWholeLife("unsynced-reopening"))
			run("single_errors", r.hasRequests, checkWholeLife("spoiled-stop"))
			run("up_python", isNewest, checkUpFromPython)
			run("up_http", isNewest, checkUpFromHTTP)
			run("up_go", isNewest, checkUpFromGo)

			run("roles", r.hasRoles, checkRoles)
			run("stored_credentials", r.hasRoles && !r.hasRaces, checkStoredCredentials)
			run("withheld_credentials", r.hasRaces, checkWithheldCredentials)
		})
	}
}
