package compose

import (
	"slices"

	"chaosctl/internal/sys/container"
	"chaosctl/internal/sys/nodepath"
)

// Sharing has all mounts of a project, and decides which of them see each other's changes.
type Sharing struct {
	project *Project
	uses    []use
}

type use struct {
	container.Mount
	service  string
	replicas int // 0 for a job
}

// Sharing returns the mounts of the project, given the services that run once.
func (p *Project) Sharing(isJob func(service string) bool) Sharing {
	all := Sharing{project: p}
	for _, s := range p.Services {
		if isJob(s.Name) {
			s.Replicas = 0
		}
		for _, m := range s.Container.Mounts {
			all.uses = append(all.uses, use{m, s.Name, s.Replicas})
		}
	}
	return all
}

func (s Sharing) has(matches func(use) bool) bool { return slices.ContainsFunc(s.uses, matches) }

func (u use) isOf(m container.Mount) bool { return u.Kind == m.Kind && u.Source == m.Source }

// writesAsJob reports whether a job can change the source of a bind mount through this one.
func (u use) writesAsJob(m container.Mount) bool {
	_, contains := nodepath.Below(u.Source, m.Source)
	return contains && u.replicas == 0 && !u.ReadOnly && u.Kind == container.Bind && m.Kind == container.Bind
}

// Owner returns the service of the only node that mounts a source, or "".
func (s Sharing) Owner(m container.Mount) (service string) {
	for _, u := range s.uses {
		if !u.isOf(m) || u.replicas == 0 {
			continue
		}
		if u.replicas > 1 || service != "" && service != u.service {
			return ""
		}
		service = u.service
	}
	return service
}

// Mounts returns the mounts of a service. It shares as few as it can, because disk faults spare shared ones.
func (s Sharing) Mounts(service string) (all []container.Mount) {
	for _, u := range s.uses {
		switch {
		case u.service != service:
			continue
		case u.Kind == container.Volume && u.Source != "" && s.Owner(u.Mount) == "":
			u.Kind = container.SharedVolume
		case u.Kind == container.Bind:
			u.Mount = s.bind(u)
		}
		all = append(all, u.Mount)
	}
	return all
}

// bind lets jobs write to a copy of their source. A node that awaits them starts from that copy, and writes to its own disk.
func (s Sharing) bind(own use) container.Mount {
	m, needs := own.Mount, s.project.Needs(own.service)
	hasEnded := func(u use) bool { return u.replicas == 0 && slices.Contains(needs, u.service) }
	isWritten := s.has(func(u use) bool { return u.isOf(m) && !u.ReadOnly })
	isConcurrent := own.replicas > 1 || s.has(func(u use) bool { return u.isOf(m) && u.service != own.service && !hasEnded(u) })
	switch copied := s.copiedForJobs(m); {
	case isWritten && isConcurrent, own.replicas == 0 && copied != "":
		m.Kind, m.Within = container.SharedBind, copied
	case s.has(func(u use) bool { return hasEnded(u) && u.writesAsJob(m) }):
		m.Within = copied
	}
	return m
}

// copiedForJobs returns the outermost source around that of a mount which a job writes for other services, or "".
func (s Sharing) copiedForJobs(m container.Mount) (source string) {
	for _, job := range s.uses {
		isRead := func(u use) bool { return u.service != job.service && job.writesAsJob(u.Mount) }
		if job.writesAsJob(m) && (source == "" || len(job.Source) < len(source)) && s.has(isRead) {
			source = job.Source
		}
	}
	return source
}
