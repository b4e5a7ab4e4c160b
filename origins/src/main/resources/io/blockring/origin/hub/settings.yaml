# For hf://: the repositories that may be read, with commas between them: org/model, org/*, datasets/org/*.
# Empty: all.
repositories: ""

# For hf://: mounts, mirrors, warm-ups and the S3 port also serve the gated and private repositories that the volume's
# token can read. Only the paths of your own keys then decide who gets them. The Hub endpoint always asks the Hub.
shareGated: false
