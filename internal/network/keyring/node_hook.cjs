// Adds the test authority of chaosctl to the option "ca" of a connection, which replaces NODE_EXTRA_CA_CERTS. The proxy sees only that a
// program trusts its server through that variable, and so it ends the connection's TLS.
const tls = require("tls");
const create = tls.createSecureContext;
tls.createSecureContext = (options) => create(options?.ca ? { ...options, ca: [options.ca, `@AUTHORITY@`].flat() } : options);
