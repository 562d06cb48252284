package describe

import (
	"regexp"

	"chaosctl/cluster/system/guarantee"
)

// peerVariables are the variables of templates that tell the nodes of a cluster apart, or name other ones.
const peerVariables = "Peers|PeerHosts|PeerNames|Nodes|Hosts|Names|Node"

// nodeName matches the host name of one of three nodes, as in --join node0:7000.
var nodeName = regexp.MustCompile(`\bnode[0-2]\b`)

// fallbackNodes returns 0 to leave the size of the cluster to the roles or the campaign. Independent servers would
// fail any comparison, so a description without a sign of peers has one node.
func fallbackNodes(d *Definition, t *topology) int {
	if len(d.roles) > 0 || usesPeers(d, t) {
		return 0
	}
	return 1
}

// usesPeers reports whether a description has a template, a key or a guarantee that needs several nodes.
func usesPeers(d *Definition, t *topology) bool {
	text := effectiveText(d, t)
	namesPeers := usesVariable(text, peerVariables) || nodeName.MatchString(text)
	formsCluster := d.Leader != nil || len(d.Join) > 0 || d.Node.FormCluster != nil || d.Node.NeedsPeers || d.Placement != ""
	g := d.Guarantees
	rejoins, _ := g.statement().Get(guarantee.Rejoins)
	catchesUp := g.CatchesUp != nil && *g.CatchesUp
	replicates := g.Copies > 1 || g.Failover || catchesUp || rejoins
	return namesPeers || formsCluster || replicates || d.Traffic != traffic{}
}
