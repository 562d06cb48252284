package ssh

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// strictHostKeys overrides the configuration, because a host gets programs and passwords.
const strictHostKeys = "-oStrictHostKeyChecking=yes"

// sessionOptions make a plain pipe to one command, whatever the user has set up for interactive logins. A shared connection would
// outlive this process, and skip the check of the host key. The log level hides banners.
const sessionOptions = `-T -a -x -enone -oLogLevel=ERROR -oControlMaster=no -oControlPath=none -oControlPersist=no
	-oClearAllForwardings=yes -oTunnel=no -oPermitLocalCommand=no -oAddKeysToAgent=no -oUpdateHostKeys=no
	-oNoHostAuthenticationForLocalhost=no -oNumberOfPasswordPrompts=1 ` + strictHostKeys

// hop is the process of ssh for the destination or for a jump host.
type hop struct {
	*config                      // as ssh reports it
	args           []string      // before the name of the host
	connectTimeout time.Duration // includes that of the hops before it
	log            string        // the path of the stderr of a jump host
}

// resolve adds the hops to a destination, which it reaches through the jump hosts, or else as its configuration says.
func (o *openSSH) resolve(ctx context.Context, destination string, jumps []string, depth int) (*hop, error) {
	if depth > maxJumps {
		return nil, errTooManyJumps
	}
	c, err := o.options.newConfig(destination, o.env)
	if err != nil {
		return nil, err
	}
	h := &hop{config: c, args: strings.Fields(sessionOptions)}
	if user := c.get("user"); user != "" {
		h.args = append(h.args, "-l", user)
	}
	if c.get("port") != "" {
		h.args = append(h.args, "-p", c.port())
	}
	if err := o.passConfig(h); err != nil {
		return nil, fmt.Errorf("read the SSH configuration: %w", err)
	}
	if err := o.readSettings(ctx, h); err != nil {
		return nil, err
	}
	if err := o.passKnownHosts(h); err != nil {
		return nil, fmt.Errorf("read the known host keys: %w", err)
	}
	o.passKeys(h)
	if h.connectTimeout, err = h.timeout(); err != nil {
		return nil, err
	}
	if len(jumps) == 0 {
		jumps = h.jumps()
	}
	if last := len(jumps) - 1; last >= 0 {
		jump, err := o.resolve(ctx, jumps[last], jumps[:last], depth+1)
		if err == nil {
			err = o.connectThrough(h, jump)
		}
		if err != nil {
			return nil, jumpError(jumps[last], err)
		}
	}
	h.args = append(h.args, o.loginOptions(h, depth > 0)...)
	o.hops = append(o.hops, h)
	return h, nil
}

func (o *openSSH) loginOptions(h *hop, isJump bool) []string {
	args := []string{fmt.Sprintf("-oConnectTimeout=%.0f", math.Ceil(h.connectTimeout.Seconds()))}
	newer := []string{"RemoteCommand=none", "StdinNull=no", "ForkAfterAuthentication=no"}
	if !isJump {
		newer = append(newer, "SessionType=default")
	}
	for _, option := range newer { // ssh reports only the keywords that its version accepts
		if keyword, _, _ := strings.Cut(option, "="); h.get(strings.ToLower(keyword)) != "" {
			args = append(args, "-o"+option)
		}
	}
	if !o.hasSecrets() {
		return append(args, "-oBatchMode=yes")
	}
	if o.env.Secret(PasswordVariable) == "" { // ssh would try an empty one
		args = append(args, "-oPasswordAuthentication=no", "-oKbdInteractiveAuthentication=no", "-oChallengeResponseAuthentication=no")
	}
	return append(args, "-oBatchMode=no")
}

// connectThrough does what ProxyJump does, which would not apply our arguments to the jump host. The script is in a variable, so
// that it passes the tokens of ssh and the user's shell unchanged.
func (o *openSSH) connectThrough(h, jump *hop) (err error) {
	if jump.log, err = o.files.add("the log of "+jump.alias, ""); err != nil {
		return err
	}
	script := "exec"
	for _, word := range slices.Concat([]string{o.program}, jump.args) {
		script += " " + shellQuote(word)
	}
	variable := fmt.Sprint("CHAOSCTL_SSH_JUMP_", len(o.hops))
	o.addEnv = append(o.addEnv, fmt.Sprintf(`%s=%s -W "$0" -- %s 2>>%s`, variable, script, shellQuote(jump.alias), jump.log))
	h.args = append(h.args, `-oProxyCommand=/bin/sh -c "$`+variable+`" '[%h]:%p'`, "-oProxyUseFdpass=no")
	h.connectTimeout += jump.connectTimeout
	return nil
}

func shellQuote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }
