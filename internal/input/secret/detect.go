package secret

import "slices"

// MinSearched is the length in bytes below which an undeclared credential is not searched for. It may be a word or a number.
const MinSearched = 6

// Settings are the parts of a campaign that users write.
type Settings struct {
	Descriptions []string // of the service and of faults, in YAML
	Compose      string   // the resolved services, in JSON
	Set          map[string]string
}

// Credentials are the values that look like credentials, whether or not they are declared as secrets.
type Credentials struct {
	Values []string // sorted
	// Vars has the values of the vars that hold a credential, by name.
	Vars map[string][]string
	// HeaderVars has those of other vars in nonstandard headers. They are probably settings, which a replay needs.
	HeaderVars map[string][]string
	Unreadable []string // the descriptions that could not be searched

	savedUse map[string]varUse
}

// Detect finds credentials by their names, their shapes, and the places in which a description uses them.
func Detect(s Settings) Credentials {
	d := &detector{varValue: map[string][]string{}, varUse: map[string]varUse{}, savedUse: map[string]varUse{}}
	found := Credentials{Vars: map[string][]string{}, HeaderVars: map[string][]string{}, savedUse: d.savedUse}
	for name, value := range s.Set {
		d.addText(value)
		d.varValue[name] = []string{value}
	}
	for _, text := range s.Descriptions {
		if text != "" && !d.addDescription(text) {
			found.Unreadable = append(found.Unreadable, text)
		}
	}
	if s.Compose != "" {
		d.addServices(s.Compose, s.Set)
	}
	for name, values := range d.varValue {
		for _, value := range values {
			switch use := d.varUse[name]; {
			case isPlainSetting(name, value) && use != inCredential:
			case isCredential(name, value, use):
				d.addValue(value)
				found.Vars[name] = append(found.Vars[name], value)
			case mayHoldCredential(name, value):
				found.Vars[name] = append(found.Vars[name], value)
			case use == inHeader:
				found.HeaderVars[name] = append(found.HeaderVars[name], value)
			}
		}
	}
	found.Values = slices.Compact(slices.Sorted(slices.Values(d.values)))
	return found
}

// InVar reports whether the value of a var must not be published.
func (c Credentials) InVar(name, value string) bool { return slices.Contains(c.Vars[name], value) }

// detector collects the evidence for Detect.
type detector struct {
	values   []string
	varValue map[string][]string // defaults and those of --set
	varUse   map[string]varUse
	savedUse map[string]varUse // of the values that requests save
}

// varUse says how likely a variable holds a credential, judging by where it is used.
type varUse int

const (
	inURL varUse = iota + 1
	inHeader
	inAssignment // to the name of a credential, which may also be a switch such as --auth=off
	inCredential
)

// isCredential judges a var, or a value that a request has saved.
func isCredential(name, value string, use varUse) bool {
	if use >= inAssignment || isCredentialName(name) {
		return true
	}
	isSuspect := use != 0 || relatedName.MatchString(name)
	return isSuspect && looksRandom(value) && !idName.MatchString(name) && !harmlessName.MatchString(name)
}

// mayHoldCredential reports whether a var is better left out, although its whole value is not worth searching for.
func mayHoldCredential(name, value string) bool {
	return relatedName.MatchString(name) || embeddedCredential.MatchString(value) || len(namedCredentials(value)) > 0 ||
		curlUser.MatchString(" "+value)
}
