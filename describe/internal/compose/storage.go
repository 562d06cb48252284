package compose

import (
	"cmp"
	"path/filepath"
	"slices"

	"chaosctl/cluster/process/container"
	"chaosctl/internal/files/nodepath"
)

// Instance is one container of a project.
type Instance struct {
	Service   string
	Disk      string // the name of its folder
	IsJob     bool
	HoldsData bool
}

// noDisk is the home of shared data that lies on the disk of no node.
const noDisk = "shared"

// Storage says where the data of each mount lies. Each named volume and each outermost folder that a container may write to is
// one store, and mounts are paths in it.
type Storage struct {
	project   *Project
	instances []Instance
	uses      []use
}

// use is a mount of an instance. Once it is planned, its Source names its store.
type use struct {
	container.Mount
	instance int
}

// PlanStorage plans the mounts of a decoded project. The Image of each seed is the name of a service.
func (p *Project) PlanStorage(instances []Instance) *Storage {
	s := &Storage{project: p, instances: instances}
	for i, instance := range instances {
		for _, m := range p.Service(instance.Service).Container.Mounts {
			if m.Kind == container.Bind {
				m.Source = container.ResolveLinks(m.Source)
			}
			s.uses = append(s.uses, use{m, i})
		}
	}
	stores := s.bindStores()
	for _, u := range slices.Clone(s.uses) {
		s.addInnerStores(u, stores)
	}
	for i, u := range s.uses {
		if store := innermost(stores, u); store != "" && store != u.Source {
			s.uses[i].Path, _ = nodepath.Below(store, u.Source)
			s.uses[i].Source = store
		}
	}
	for i, u := range s.uses {
		if u.Kind == container.Volume && u.Source != "" || innermost(stores, u) != "" {
			s.share(&s.uses[i])
		}
	}
	return s
}

func (s *Storage) find(matches func(use) bool) (found []use) {
	for _, u := range s.uses {
		if matches(u) {
			found = append(found, u)
		}
	}
	return found
}

func contains(dir, path string) bool {
	_, isBelow := nodepath.Below(dir, path)
	return isBelow
}

func (u use) isWithin(source string) bool {
	return u.Kind == container.Bind && contains(source, u.Source)
}

// bindStores returns the sources that are stores, the outer ones first. If several holders write to parts of one folder, each part
// is a store of its own, so that it can lie on the disk of its holder.
func (s *Storage) bindStores() (stores []string) {
	written := s.find(func(u use) bool { return u.Kind == container.Bind && !u.ReadOnly })
	slices.SortStableFunc(written, func(a, b use) int { return cmp.Compare(len(a.Source), len(b.Source)) })
	holdersWithin := func(source string) int {
		return len(s.nodes(written, func(u use) bool { return u.isWithin(source) && s.instances[u.instance].HoldsData }))
	}
	for _, u := range written {
		outer := innermost(stores, u)
		mayBecomeFile := !u.Required && filepath.Ext(u.Source) != "" // a job may write it, and a store would be a folder by then
		if outer == "" || holdersWithin(outer) > 1 && holdersWithin(u.Source) == 1 && !mayBecomeFile {
			stores = append(stores, u.Source)
		}
	}
	return stores
}

// innermost returns the store with the source of a mount, or "".
func innermost(stores []string, u use) string {
	for _, store := range slices.Backward(stores) {
		if u.isWithin(store) {
			return store
		}
	}
	return ""
}

// addInnerStores shows the stores below the source of a mount in their places, unless another mount hides those.
func (s *Storage) addInnerStores(outer use, stores []string) {
	others := s.project.Service(s.instances[outer.instance].Service).Container.Mounts
	for _, store := range stores {
		relative, isBelow := nodepath.Below(outer.Source, store)
		if outer.Kind != container.Bind || !isBelow || relative == "." {
			continue
		}
		inner := container.Mount{Kind: container.Bind, Source: store, Target: filepath.Join(outer.Target, relative), ReadOnly: outer.ReadOnly}
		hides := func(m container.Mount) bool {
			return contains(m.Target, inner.Target) && !contains(m.Target, outer.Target)
		}
		if !slices.ContainsFunc(others, hides) {
			s.uses = append(s.uses, use{inner, outer.instance})
		}
	}
}

// nodes returns the instances of some uses that are no jobs, each once.
func (s *Storage) nodes(uses []use, matches func(use) bool) (found []int) {
	for _, u := range uses {
		if matches(u) && !s.instances[u.instance].IsJob && !slices.Contains(found, u.instance) {
			found = append(found, u.instance)
		}
	}
	return found
}

// share gives a mount a home if other containers use its store.
func (s *Storage) share(own *use) {
	all := s.find(func(u use) bool { return u.Kind == own.Kind && u.Source == own.Source })
	if !slices.ContainsFunc(all, func(u use) bool { return u.instance != own.instance }) {
		return
	}
	own.Home = s.home(all)
	if own.Kind == container.Volume {
		own.Seeds = s.seeds(all)
	}
}

// home returns the disk of the only holder that writes to a store, or else of its only writer, or else of its only node.
func (s *Storage) home(uses []use) string {
	for _, isOwner := range []func(use) bool{
		func(u use) bool { return !u.ReadOnly && s.instances[u.instance].HoldsData },
		func(u use) bool { return !u.ReadOnly },
		func(use) bool { return true },
	} {
		if owners := s.nodes(uses, isOwner); len(owners) == 1 {
			return s.instances[owners[0]].Disk
		}
	}
	return noDisk
}

// seeds lists the mounts of a volume as Docker creates their containers: each after its dependencies, and all before any starts.
func (s *Storage) seeds(uses []use) (seeds []container.Seed) {
	for _, u := range uses {
		seed := container.Seed{Image: s.instances[u.instance].Service, Path: u.Target}
		if !u.NoCopy && !slices.Contains(seeds, seed) {
			seeds = append(seeds, seed)
		}
	}
	slices.SortStableFunc(seeds, func(a, b container.Seed) int { return len(s.project.Needs(a.Image)) - len(s.project.Needs(b.Image)) })
	return seeds
}

// Mounts returns those of each container of a service.
func (s *Storage) Mounts(service string) (mounts []container.Mount) {
	first := slices.IndexFunc(s.instances, func(i Instance) bool { return i.Service == service })
	for _, u := range s.find(func(u use) bool { return u.instance == first }) {
		mounts = append(mounts, u.Mount)
	}
	return mounts
}

// Guests returns the other instances that mount a part of the disk of one.
func (s *Storage) Guests(instance int) []int { return s.guests(instance, s.uses) }

// Writers returns the Guests that may write there.
func (s *Storage) Writers(instance int) []int {
	return s.guests(instance, s.find(func(u use) bool { return !u.ReadOnly }))
}

func (s *Storage) guests(instance int, uses []use) (guests []int) {
	for _, u := range uses {
		if u.Home == s.instances[instance].Disk && u.instance != instance && !slices.Contains(guests, u.instance) {
			guests = append(guests, u.instance)
		}
	}
	return guests
}

// Spared returns the mounts that an instance may write to, and that lie on none of the disks of some instances.
func (s *Storage) Spared(instance int, hit []int) (mounts []container.Mount) {
	for _, u := range s.uses {
		isHit := slices.ContainsFunc(hit, func(other int) bool { return s.instances[other].Disk == u.Home })
		if u.instance == instance && u.Home != "" && !u.ReadOnly && !isHit {
			mounts = append(mounts, u.Mount)
		}
	}
	return mounts
}
