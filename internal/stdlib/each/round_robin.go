package each

// RoundRobin returns one item of each key before any key gets another. Keys take turns in the order of their first items.
func RoundRobin[T any, K comparable](items []T, key func(T) K) []T {
	positions := map[K]int{}
	var groups [][]T
	for _, item := range items {
		k := key(item)
		if _, isKnown := positions[k]; !isKnown {
			positions[k] = len(groups)
			groups = append(groups, nil)
		}
		groups[positions[k]] = append(groups[positions[k]], item)
	}
	ordered := make([]T, 0, len(items))
	for len(groups) > 0 {
		left := groups[:0]
		for _, group := range groups {
			ordered = append(ordered, group[0])
			if len(group) > 1 {
				left = append(left, group[1:])
			}
		}
		groups = left
	}
	return ordered
}
