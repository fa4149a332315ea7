/**
 * When every host is silent, a prober connects to the load balancer on these ports to prove that its own network works. A refused
 * connection proves that too, so they need no listener.
 */
export const SELF_TEST_PORTS: readonly number[] = [80, 443];
