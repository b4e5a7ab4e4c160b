# Profile of the AWS configuration files.
profile: ""

# Role to assume with the credentials found.
roleArn: ""

# File with two lines, access key id and secret access key. The node reads it again when it changes.
file: ""

accessKeyId: ""

# Taken from the environment only.
secretAccessKey: ""

# Taken from the environment only.
sessionToken: ""
