# Profile of the AWS configuration files. It can name a role to assume.
profile: ""

# File with the key, which the node reads again when it changes. For s3://, its lines are the access key id, the secret
# access key and perhaps a session token.
# For az://, an account key, a shared access signature or a connection string. For gs://, Google's JSON file.
file: ""
