/**
 * When no host responds, a prober connects to the load balancer on these ports to prove that its own network works. The
 * load balancer needs no listener on them, because a refused connection is proof too.
 */
export const SELF_TEST_PORTS: readonly number[] = [80, 443];
