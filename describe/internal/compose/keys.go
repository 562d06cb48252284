package compose

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/xrash/smetrics"
)

// The keys of a service. Any other one could change the verdict.
const (
	supportedKeys = `build command configs container_name depends_on deploy domainname entrypoint env_file environment expose extra_hosts group_add
		healthcheck hostname image links logging networks ports profiles read_only restart scale secrets shm_size stop_signal tmpfs ulimits user
		stop_grace_period volumes working_dir cap_add cap_drop init mem_limit pids_limit security_opt stdin_open tty
		build.args build.context build.dockerfile build.dockerfile_inline build.network build.no_cache build.pull build.target
		deploy.mode deploy.replicas deploy.resources deploy.restart_policy deploy.resources.limits.memory deploy.resources.limits.pids`
	harmlessKeys = `annotations attach cpu_shares develop dns dns_opt dns_search label_file labels mac_address mem_reservation oom_score_adj
		platform pull_policy pull_refresh_after mem_swappiness memswap_limit
		build.cache_from build.cache_to build.labels build.platforms build.provenance build.sbom build.tags
		deploy.endpoint_mode deploy.labels deploy.placement deploy.resources.reservations deploy.rollback_config deploy.update_config`
	// nestedKeys have keys in these lists.
	nestedKeys = `build deploy deploy.resources deploy.resources.limits`
)

func isAmong(key, list string) bool { return slices.Contains(strings.Fields(list), key) }

const topLevelKeys = "configs include name networks secrets services version volumes"

func (l *loader) checkTopLevel(model mapping) {
	for _, key := range slices.Sorted(maps.Keys(model)) {
		if !isAmong(key, topLevelKeys) && !isExtension(key) && !slices.Contains(l.Ignore, key) {
			l.refusef(key, "this key is not supported%s", suggestion(key, strings.Fields(topLevelKeys)))
		}
	}
}

// checkKeys returns the keys of a service that apply. It notes or refuses the others.
func (l *loader) checkKeys(service string, keys mapping) []string {
	l.filter(service, "", keys)
	return slices.Sorted(maps.Keys(keys))
}

func (l *loader) filter(service, prefix string, keys mapping) {
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		switch path := prefix + key; {
		case isExtension(key), keys[key] == nil:
		case path == "cap_add": // droppedCapabilities ignores only the capabilities that it would refuse
			continue
		case isAmong(path, harmlessKeys), slices.Contains(l.Ignore, path):
			l.ignored[path] = append(l.ignored[path], service)
		case isAmong(path, nestedKeys):
			l.filter(service, path+".", section(keys, key))
			continue
		case isAmong(path, supportedKeys):
			continue
		case prefix == "" && !slices.Contains(serviceKeys(), key):
			l.refusef("services."+service+"."+key, "unknown key%s", suggestion(key, serviceKeys()))
		case keys[key] != false: // privileged: false is the default
			l.unsupported(service, path, path, "it is not supported, and could change the verdict")
		}
		delete(keys, key)
	}
}

// unsupported refuses a setting under a key of a service, unless the description ignores it by its name.
func (l *loader) unsupported(service, key, name, reason string) {
	if slices.Contains(l.Ignore, name) {
		l.ignored[name] = append(l.ignored[name], service)
		return
	}
	l.refusef("services."+service+"."+key, "%s: to run without it, list %s under compose.ignore, or %s under compose.skip", reason, name, service)
}

// serviceKeys returns all keys that Compose defines for a service.
func serviceKeys() (keys []string) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[types.ServiceConfig]()) {
		if key, _, _ := strings.Cut(field.Tag.Get("yaml"), ","); len(key) > 1 {
			keys = append(keys, key)
		}
	}
	return keys
}

// suggestion ends a message with the name that an unknown one is close to.
func suggestion(unknown string, names []string) string {
	for distance := 1; distance <= 2 && len(unknown) < 100; distance++ {
		for _, name := range names {
			if distance <= len(name) && smetrics.WagnerFischer(unknown, name, 1, 1, 1) == distance {
				return ": did you mean " + name + "?"
			}
		}
	}
	return ""
}

// checkKind refuses the files of another tool as a whole, because each of their keys would be a mistake in a Compose file.
func checkKind(files []*file) error {
	if slices.ContainsFunc(files, mayBeCompose) {
		return nil
	}
	first := files[0]
	hint := ""
	for _, v := range first.find("*") {
		switch key := v.path.String(); {
		case key == "openapi" || key == "swagger":
			return fmt.Errorf("%s: it is no Compose file, but an OpenAPI document: start with chaosctl init --from http", first.name)
		case key == "apiVersion":
			return fmt.Errorf("%s: it is no Compose file, but a manifest of Kubernetes", first.name)
		case key == "services":
			hint = ", with an image or a build for each"
		case key != "servers" && suggestion(key, []string{"services"}) != "":
			hint = fmt.Sprintf(", and has %.40q", key)
		}
	}
	return fmt.Errorf("%s: %s%s", first.name, notCompose, hint)
}

// mayBeCompose also rejects the files of CI services and frameworks, which have services or include among keys of their own.
func mayBeCompose(f *file) bool {
	includesByName := f.has("include.[]") && !f.has("include.[].*")
	if includesByName || f.has("include.[].path", "services.*.image", "services.*.build", "services.*.extends") {
		return true
	}
	isForeign := func(v value) bool { return !isAmong(v.path.String(), topLevelKeys) && !isExtension(v.path.String()) }
	return f.has("services", "include") && !slices.ContainsFunc(f.find("*"), isForeign)
}
