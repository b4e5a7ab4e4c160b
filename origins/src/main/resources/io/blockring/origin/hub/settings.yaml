# For hf://: the repositories that may be read, with commas between them: org/model, org/*, datasets/org/*.
# Empty: all.
repositories: ""

# For hf://: mounts, mirrors, warm-ups and the S3 port also serve the gated and private repositories that the volume's
# token can read. Only the paths of your own keys then decide who gets them. The Hub endpoint always asks the Hub.
shareGated: false

# For hf://: the internal hosts to which the Hub may redirect a node, with commas between them:
# store.acme.internal, 10.2.0.0/16, 127.0.0.1:9000. Public addresses and the endpoint itself need no entry.
redirectHosts: ""
