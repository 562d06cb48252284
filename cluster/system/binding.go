package system

// Binding says how a node listens for TCP connections. A lab needs it if all nodes share the network of one host. The zero value is a
// node that listens only at its own address, on ports that are not known in advance.
type Binding struct {
	Port       int   // for clients, unless the lab chooses another one
	OtherPorts []int // that the node always uses

	TakesPort   bool // the adapter accepts cluster.NodeConfig.Addresses with ports, which replace Port
	IgnoresHost bool // the node is not told its address, so it needs TakesPort
	HasNoPort   bool // clients do not connect to the node
	ChecksUsers bool // the node keeps the other users of the host out by itself

	// AdvertisesAddress is set if the node tells its clients where to connect. It then gets cluster.NodeConfig.Advertised.
	AdvertisesAddress bool

	// Socket is the path of a Unix socket in the node's folder, if the node listens there instead of on TCP. The lab then listens at the
	// node's address, and keeps the other users of the host out. See cluster.NodeConfig.SharesHost.
	Socket string
	// IsMySQL is set if the server at Socket speaks that protocol, whose login depends on the kind of socket.
	IsMySQL bool
	// OtherSockets does the same for OtherPorts, by their numbers.
	OtherSockets map[int]string
	// TLS replaces Socket for a server that cannot listen on one. The node listens at TLSPortOffset above its port, and admits only
	// clients with cluster.NodeConfig.Certificate. Its own clients need no TLS, because the lab adds that.
	TLS TLSMode
	// KeyedOffsets are the distances from the node's port to those that demand a secret of their own. A node with Socket or TLS may
	// open no other TCP port.
	KeyedOffsets []int
}

// TLSMode says when a server expects the handshake.
type TLSMode int

// The modes of Binding.TLS.
const (
	NoTLS            TLSMode = iota
	TLSAtOnce                // with the first byte
	TLSAfterNATSInfo         // after its line INFO
)

// TLSPortOffset is the distance from the port of a node with Binding.TLS to the one on which it listens.
const TLSPortOffset = 1
