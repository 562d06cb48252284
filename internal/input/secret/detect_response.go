package secret

import "regexp"

// maxScanned is the number of bytes of a response that are searched for credentials.
const maxScanned = 64 << 10

// longWord matches what could be a token, after its name if it has one.
var longWord = regexp.MustCompile(`(?:([\w-]+)["']?\s*[:=]\s*["']?)?([\w+/~-][\w.+/~-]{10,}[\w+/~-]=*)`)

// LearnSaved learns a value that a request has saved, if it is a credential. The source is the jq program that found it.
func (r *Redactor) LearnSaved(name, source, value string) {
	r.learned.mu.RLock()
	use := r.learned.savedUse[name]
	r.learned.mu.RUnlock()
	if use == nearSecret && idName.MatchString(source) { // ids look random too
		use = noCredential
	}
	if use >= usuallySecret || isDistinctive(value) && (isCredential(name, value, use) || isCredentialName(source)) {
		r.Learn(value)
	}
}

// IsSavedCredential reports whether the name, the source or the use of a saved value show that it is a credential.
func (r *Redactor) IsSavedCredential(name, source string) bool {
	r.learned.mu.RLock()
	defer r.learned.mu.RUnlock()
	return r.learned.savedUse[name] >= usuallySecret || isCredentialName(name) || isCredentialName(source)
}

// container matches an object, a list or an XML element with the name of a credential, and its content.
var container = regexp.MustCompile(`(?i)([\w.-]*(?:` + nameHints + `)[\w.-]*?)s?(?:"\s*:\s*([{\[][^}\]]*)|>([^<]+))`)

// LearnNamed learns what a response calls credentials, such as a refresh token that nothing saves.
func (r *Redactor) LearnNamed(response string) {
	response = response[:min(len(response), maxScanned)]
	for _, m := range container.FindAllStringSubmatch(response, -1) {
		if isCredentialName(m[1]) || isCredentialName(m[1]+"s") {
			r.LearnUnnamed(m[2] + m[3])
		}
	}
	for _, l := range Scan(response, Prose) {
		if isDistinctive(l.Value) && (hasMixedCharacters(l.Value) || looksRandom(l.Value)) {
			r.Learn(l.Value)
		}
	}
}

// generated matches a digit between letters, or repeated changes of case. Names and the codes of errors rarely have either.
var generated = regexp.MustCompile(`[a-zA-Z]\d+[a-zA-Z]|\d[a-zA-Z]+\d{3}|(?:[a-z][A-Z]{2}.*){2}`)

// LearnUnnamed learns all generated words of a response, except ids. It is for one that should have a token, but not where expected.
func (r *Redactor) LearnUnnamed(response string) {
	for _, m := range longWord.FindAllStringSubmatch(response[:min(len(response), maxScanned)], -1) {
		if name, value := m[1], m[2]; !idName.MatchString(name) && isDistinctive(value) && generated.MatchString(value) {
			r.Learn(value)
		}
	}
}
