package check

import "slices"

// All returns every built-in checker in the order of their findings: first those that decide whether the cycle can
// be judged at all, then the system's guarantees, then measurements.
func All() []Checker {
	all := builtins()
	for i := range all {
		all[i].builtin = all[i].Name
	}
	return all
}

func builtins() []Checker {
	guarantees := []Checker{
		hostChecker(),
		harnessChecker(),
		assumptionsChecker(),
		faultEffectChecker(),
		faultCoverageChecker(),
		operationsAcceptedChecker(),

		ackedLostChecker(),
		earlierKeysChecker(),
		underReplicatedChecker(),
		crashRecoveryChecker(),
		crashDurabilityChecker(),
		lostUpdateChecker(),
		monotonicReadsChecker(),
		versionRegressionChecker(),
		staleReadChecker(),
		falseAckChecker(),
		falseAckDegradedChecker(),
		convergenceChecker(),
		catchesUpChecker(),
		versionDivergenceChecker(),
		divergenceChecker(),
		resurrectedChecker(),
		lateReplicationChecker(),
		phantomChecker(),
		namespaceLeakChecker(),
		duplicateChecker(),
		corruptedChecker(),
		corruptionServedChecker(),
		unexpectedExitChecker(),
		crashLogChecker(),
		assertionsChecker(),
		wrongResponsesChecker(),
		allOrNothingChecker(),
		duplicatesChecker(),
		recoveryTimeChecker(),
		growthChecker(),
		readYourWritesChecker(),
		linearizableChecker(),
		lostAppendsChecker(),
		isolationChecker(),
		equalListsChecker(),
		lostMessagesChecker(),
		unexpectedMessagesChecker(),
		repeatedMessagesChecker(),
		reorderedMessagesChecker(),
		offsetConflictsChecker(),
	}
	measurements := []Checker{
		unknownWritesChecker(),
		falseNackChecker(),
		availabilityChecker(),
		allowedAnomaliesChecker(),
	}
	return slices.Concat(guarantees, watchCheckers(), lockCheckers(), measurements)
}
