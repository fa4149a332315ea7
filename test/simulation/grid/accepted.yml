# What the grid accepts. Any other finding fails it, and so does a listed story that no longer has its finding.
