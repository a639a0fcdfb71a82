"""Applications that share a cluster: their clients, floods, and what each request counts as work."""
