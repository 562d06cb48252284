package ssh

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The keywords of ssh_config(5) that the built-in client accepts with any value. It refuses the rest, which includes future ones.
const (
	// pathKeywords and tokenKeywords are applied after expansion.
	pathKeywords    = `identityfile certificatefile identityagent userknownhostsfile globalknownhostsfile include`
	tokenKeywords   = `proxycommand proxyjump`
	appliedKeywords = `hostname user port identitiesonly hostkeyalias connecttimeout ignoreunknown preferredauthentications
		pubkeyauthentication passwordauthentication kbdinteractiveauthentication challengeresponseauthentication`
	// ignoredKeywords change neither the machine, nor the account, nor the trusted keys. Some only tune a keyword that is refused.
	ignoredKeywords = `addkeystoagent batchmode canonicaldomains canonicalizefallbacklocal canonicalizemaxdots canonicalizepermittedcnames
		channeltimeout ciphers clearallforwardings compression compressionlevel connectionattempts controlmaster controlpath controlpersist
		dynamicforward enableescapecommandline enablesshkeysign escapechar exitonforwardfailure fingerprinthash forkafterauthentication
		forwardagent forwardx11 forwardx11timeout forwardx11trusted gatewayports gssapiauthentication gssapidelegatecredentials
		gssapikexalgorithms gssapikeyexchange gssapitrustdns hashknownhosts hostbasedacceptedalgorithms ipqos kexalgorithms localcommand
		localforward loglevel logverbose macs nohostauthenticationforlocalhost numberofpasswordprompts obscurekeystroketiming
		permitlocalcommand permitremoteopen protocol rekeylimit remotecommand remoteforward requesttty sendenv serveralivecountmax
		serveraliveinterval sessiontype setenv stdinnull streamlocalbindmask streamlocalbindunlink stricthostkeychecking syslogfacility tag
		tcpkeepalive tunnel tunneldevice updatehostkeys usekeychain useroaming visualhostkey warnweakcrypto xauthlocation`
)

// neutralSettings matches the other keywords with the values that turn them off, or that only allow more.
const neutralSettings = `^(?:(?:canonicalizehostname|checkhostip|hostbasedauthentication|proxyusefdpass|verifyhostkeydns|refuseconnection) (?:no|false)` +
	`|(?:revokedhostkeys|knownhostscommand|pkcs11provider) none|addressfamily any` +
	`|(?:hostkeyalgorithms|casignaturealgorithms|pubkeyacceptedalgorithms|pubkeyacceptedkeytypes) \+.*)$`

// restrictingKeywords are known to ssh, so IgnoreUnknown does not cover them. Nor does it cover those of neutralSettings.
const restrictingKeywords = `bindaddress bindinterface requiredrsasize securitykeyprovider`

func isAmong(keyword string, lists ...string) bool {
	return slices.Contains(strings.Fields(strings.Join(lists, " ")), keyword)
}

func unsupported(what string) error {
	return fmt.Errorf("the built-in SSH client does not support %.60q: install the OpenSSH client, or give --ssh-config a file without it", what)
}

// checkSetting refuses a line with which ssh might reach another machine, log in as another user, or trust fewer keys.
func (c *config) checkSetting(keyword, spelling string, args []string) error {
	value := strings.Join(args, " ")
	switch {
	case !c.isOpen(keyword), isAmong(keyword, ignoredKeywords):
	case isAmong(keyword, pathKeywords):
		for _, m := range regexp.MustCompile(variableSyntax).FindAllStringSubmatch(value, -1) {
			if _, isSet := c.env.Lookup(m[1]); !isSet && m[1] != "HOME" {
				return fmt.Errorf("the variable %s is not set", m[1])
			}
		}
		return checkTokens(value, "%dhnpru")
	case isAmong(keyword, tokenKeywords):
		return checkTokens(value, "%dhnpru")
	case keyword == "hostname":
		return checkTokens(value, "%h")
	case keyword == "user" && (strings.Contains(value, "%") || strings.Contains(value, "${")):
		return unsupported(spelling + " " + value)
	case isAmong(keyword, appliedKeywords), regexp.MustCompile(neutralSettings).MatchString(keyword + " " + strings.ToLower(value)):
	case isAmong(keyword, restrictingKeywords), isAmong(keyword, regexp.MustCompile(`\w+`).FindAllString(neutralSettings, -1)...),
		!matchesFold(keyword, c.get("ignoreunknown")):
		return unsupported(spelling)
	}
	return nil
}

func checkTokens(value, letters string) error {
	for _, token := range regexp.MustCompile(`%.`).FindAllString(value, -1) {
		if !strings.Contains(letters, token[1:]) {
			return unsupported(token)
		}
	}
	return nil
}

// matches evaluates the criteria after Match. It returns an error if the result depends on one that it cannot evaluate.
func (c *config) matches(criteria []string) (bool, error) {
	subjects := map[string]string{"host": c.hostName(), "originalhost": c.alias, "user": c.user(), "localuser": c.localUser}
	var unknown error
	allHold := true
	for len(criteria) > 0 {
		name, patterns, hasPatterns := strings.Cut(criteria[0], "=")
		name, isNegated := strings.CutPrefix(strings.ToLower(name), "!")
		criteria = criteria[1:]
		if !isAmong(name, "all final canonical") && patterns == "" {
			if !hasPatterns && len(criteria) > 0 && criteria[0] == "=" {
				criteria = criteria[1:]
			}
			if len(criteria) == 0 {
				return false, fmt.Errorf("%.40q after Match has no value", name)
			}
			patterns, criteria = strings.TrimPrefix(criteria[0], "="), criteria[1:]
		}
		holds := true
		switch name {
		case "all":
		case "final", "canonical":
			holds, c.wantsFinalPass = c.isFinalPass, c.wantsFinalPass || name == "final"
		case "host", "originalhost":
			holds = matchesFold(subjects[name], patterns)
		case "user", "localuser":
			holds = matchesList(subjects[name], strings.Split(patterns, ","))
		default:
			unknown = unsupported("Match " + name)
			continue
		}
		allHold = allHold && holds != isNegated
	}
	if !allHold {
		return false, nil
	}
	return true, unknown
}

// matchesFold is matchesList for patterns with commas between them, and ignores case.
func matchesFold(name, patterns string) bool {
	return matchesList(strings.ToLower(name), strings.Split(strings.ToLower(patterns), ","))
}

// allows reports whether the configuration permits a method of authentication.
func (c *config) allows(method string) bool {
	value := map[string]string{
		"publickey":            c.get("pubkeyauthentication"),
		"password":             c.get("passwordauthentication"),
		"keyboard-interactive": c.getOr("kbdinteractiveauthentication", c.get("challengeresponseauthentication")),
	}[method]
	return !isAmong(strings.ToLower(value), "no false") && matchesFold(method, c.getOr("preferredauthentications", "*"))
}
