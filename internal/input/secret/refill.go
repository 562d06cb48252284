package secret

import (
	"slices"
	"strings"
)

// Refill returns the values for the placeholders in the texts of stored settings, from the credentials that those texts have now.
//
// The files may have been edited, and a wrong password could make a replay pass. So a placeholder goes by the text before it, and not by
// its name or position. Suppose that the stored text creates alice and then bob, each with PASSWORD '…', and the file now creates carol
// first. Three places have the right word before them, but that of alice shares the most text with the stored one, and the reverse. If
// alice is gone, the place of bob prefers its own counterpart, so her placeholder gets no value. A placeholder with several places needs
// the same value in all of them.
func (c Credentials) Refill(stored Settings) Values {
	before := placesOfPlaceholders(stored)
	now := placesOfPlaceholders(c.Public)
	candidates := map[string][]string{}
	for _, old := range before {
		var values []string
		for _, current := range old.closest(now) {
			if slices.Contains(current.closest(before), old) {
				values = append(values, c.ByName[current.name])
			}
		}
		if len(values) == 0 {
			values = []string{""}
		}
		candidates[old.name] = append(candidates[old.name], values...)
	}
	filled := Values{}
	for name, values := range candidates {
		if len(slices.Compact(values)) == 1 && values[0] != "" {
			filled[name] = values[0]
		}
	}
	return filled
}

// placeholderPlace is one occurrence of a placeholder. Its texts have no layout, and no names of other placeholders.
type placeholderPlace struct {
	name         string
	lead, before string
}

func placesOfPlaceholders(s Settings) (all []placeholderPlace) {
	for _, text := range s.texts() {
		var before strings.Builder
		done := 0
		for _, m := range placeholder.FindAllStringSubmatchIndex(text, -1) {
			before.WriteString(text[done:m[0]])
			last := lastPart(before.String())
			all = append(all, placeholderPlace{text[m[2]:m[3]], leadOf(last), layout.ReplaceAllString(last, "")})
			before.WriteString(Marker)
			done = m[1]
		}
	}
	return all
}

// closest returns the places with the same lead that share the most text before it.
func (p placeholderPlace) closest(among []placeholderPlace) (best []placeholderPlace) {
	longest := 0
	for _, other := range among {
		shared := 0
		for shared < min(len(p.before), len(other.before)) && p.before[len(p.before)-shared-1] == other.before[len(other.before)-shared-1] {
			shared++
		}
		switch {
		case other.lead != p.lead || shared < longest:
		case shared > longest:
			best = []placeholderPlace{other}
			longest = shared
		default:
			best = append(best, other)
		}
	}
	return best
}
