//go:build e2e

package compat_test

import (
	"testing"

	"chaosctl/test/support/needs"
)

// releases lists the released commits, oldest first. To add one, append a line and run "make compat".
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
	}
}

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
}

// TestReleases lets the programs of each release write and print, and gives the results to the programs of this tree.
func TestReleases(t *testing.T) {
	t.Parallel()
	current := buildPrograms(t, root)
	newest := releases()[len(releases())-1]
	for _, r := range releases() {
		t.Run(r.commit, func(t *testing.T) {
			if r != newest {
				needs.Long(t)
			}
			t.Parallel()
			old := buildPrograms(t, checkOut(t, r.commit))
			run := func(name string, applies bool, check func(t *testing.T, old, current programs)) {
				if applies {
					t.Run(name, func(t *testing.T) {
						t.Parallel()
						check(t, old, current)
					})
				}
			}
			isNewest := r == newest // its manual and its examples are the contract
			run("manual", isNewest, checkManual)
			run("examples", isNewest, long(checkExamples))

			run("migrations", true, checkMigrations)
			run("sqlite", true, checkSQLite)
			run("postgres", old.hasCommand(t, "ai-memory", "migrate"), checkPostgres)
			run("upgrade", true, checkRollingUpgrade)
			run("upgrade_campaign", true, checkUpgradeCampaign)
			run("refused_deletes", r.commit == "b5d19777", checkRefusedDeletes)
			run("passed_campaign", true, checkPassedCampaign)
			run("failed_campaign", true, checkFailedCampaign)
			run("interrupted_campaign", true, checkInterruptedCampaign)
			run("release_gate", old.hasCommand(t, "chaosctl", "campaign"), checkReleaseGate)
			run("descriptions", old.hasCommand(t, "chaosctl", "init"), long(checkDescriptions))
			run("pages", old.hasCommand(t, "chaosctl", "serve"), checkPages)

			isExtensible := old.hasCommand(t, "chaosctl", "plugin") // all of these came with the same release
			run("plugins", isExtensible, long(checkPlugins))
			run("plugin_protocol", isExtensible, long(checkPluginProtocol))
			run("clients", isNewest, checkClients)
			run("transactions", isExtensible, checkHistories("append"))
			run("queues", isExtensible, long(checkHistories("queue")))
			run("recipes", isExtensible, long(checkRecipes))
			run("attach", isExtensible, long(checkAttach))
			run("journals", isExtensible, long(checkJournals))
			run("workers", isExtensible, long(checkWorkers))

			run("search", r.hasImages, long(checkSearch))
			run("application", r.hasImages, long(checkApplication))
			run("compose", r.hasImages, long(checkCompose))
			run("image_cache", r.hasImages, long(checkImageCache))
			run("container_journals", r.hasImages, long(checkContainerJournals))

			run("reproducers", r.hasReproducers, checkReproducers)
			run("profile", r.hasReproducers, long(checkProfile))
			run("login", r.hasReproducers, long(checkNotes("notes.yaml")))
			run("drivers", r.hasReproducers, checkNotes("notes_driven.yaml"))
			run("watches", r.hasReproducers, checkCoordinator("watch"))
			run("locks", r.hasReproducers, checkCoordinator("lock"))
			run("plain_lab", r.hasReproducers, checkPlainLab)

			run("chains", r.hasChains, checkChain)
			run("controls", r.hasChains, long(checkControls))
			run("narrowed_entry", r.hasChains, long(checkNarrowedEntry))
			run("drive", r.hasChains, long(checkPowerCut("drive", "sandbox")))
			run("disk_model", r.hasChains, long(checkPowerCut("model", "plain")))
			run("recording", r.hasChains, long(checkRecording))
			run("archive", r.hasChains, checkArchive)
			run("loss_in_chain", r.hasChains, long(checkLossInChain))
			run("early_invariant", r.hasChains, long(checkEarlyInvariant))
			run("proof_of_fix", r.hasChains, long(checkProofOfFix))

			run("http_request", r.hasRequests, checkRequest("http", "POST /charges/*"))
			run("redis_request", r.hasRequests, long(checkRequest("redis", "RPUSH charges")))
			run("exchange", r.hasRequests, long(checkRequest("unknown", "exchange 3")))
			run("whole_life", r.hasRequests, long(checkWholeLife("unsynced-reopening")))
			run("single_errors", r.hasRequests, long(checkWholeLife("spoiled-stop")))
			run("command_result", r.hasRequests, checkCommandResult)
			run("up_python", isNewest, checkUpFromPython)
			run("up_http", isNewest, long(checkUpFromHTTP))
			run("up_go", isNewest, long(checkUpFromGo))

			run("guilty_request", r.hasRoles, checkGuiltyRequest)
			run("roles", r.hasRoles, long(checkRoles))
			run("listed_difference", r.hasRoles, checkListedDifference)
			run("failed_difference", r.hasRoles, long(checkFailedDifference))
			run("command_problems", r.hasRoles, checkSweep(saveInPlace, saveSafely))
			run("migration_result", r.hasRoles, long(checkSweep(migrateInSteps, migrateAtOnce, "--system", "postgres", "--fault", "kill")))
			run("stored_credentials", r.hasRoles, checkStoredCredentials)
		})
	}
}

// long marks a check that compiles this tree again, takes more than some seconds, or varies another check.
func long(check func(t *testing.T, old, current programs)) func(t *testing.T, old, current programs) {
	return func(t *testing.T, old, current programs) {
		needs.Long(t)
		check(t, old, current)
	}
}
