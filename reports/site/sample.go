package site

import (
	"chaosctl/reports/charts"
)

// faultSample holds the results of reading some histories of a fault. To read all of them would take too long.
type faultSample struct {
	pages  []*cyclePage
	around charts.AroundFault
}

// sample reads the histories of the notable cycles of a fault, and of others spread evenly.
func (c *campaign) sample(f faultCycles) *faultSample {
	s := &faultSample{}
	step := max(len(f.cycles)/samplesPerFault, 1)
	for i, one := range f.cycles {
		if one.Notable == "" && i%step != 0 || c.histories.path(one.Fault, one.Spec, one.Number) == "" {
			continue
		}
		info, h, err := c.histories.read(*one)
		if err != nil {
			c.addDamage(err)
			continue
		}
		s.around.Add(h)
		if one.Notable != "" {
			s.pages = append(s.pages, newCyclePage(c, one, info, h))
		}
	}
	return s
}
