package reports

import "cmp"

// PlainFault returns the words for a kind of fault whose name a newcomer would not understand, or else that name.
func PlainFault(kind string) string {
	return cmp.Or(map[string]string{
		"none":               "no fault",
		"drop_acks":          "lost response",
		"delay_requests":     "late request",
		"duplicate_requests": "repeated request",
		"reset_connections":  "reset connection",
		"crash_at":           "crash at one step",
		"bandwidth":          "slow network",
		"flapping":           "flapping network",
		"reorder":            "reordered packets",
	}[kind], kind)
}

// plainGuarantee says what a guarantee promises. An invariant and a term of the field, such as linearizable, keep their names.
func plainGuarantee(name string) string {
	return cmp.Or(map[string]string{
		"durable":                 "writes survive a crash",
		"survives-stop":           "writes survive a clean stop",
		"synced":                  "writes survive a power cut",
		"converges":               "replicas agree",
		"catches-up":              "a returning node catches up",
		"failover":                "another node takes over",
		"rejoins-after-data-loss": "a node returns after losing its disk",
		"merges-fields":           "updates of different fields merge",
		"bounded":                 "memory and files stay bounded",
		"detects-corruption":      "damaged files are detected",
		"all_or_nothing":          "no half-done work damages data",
	}[name], name)
}
