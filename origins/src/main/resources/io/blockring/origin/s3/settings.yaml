# Region to sign for. Empty: as the AWS environment says, else us-east-1.
region: ""

# Put the bucket into the path, as most stores other than AWS want it. For az://, the account goes there.
pathStyle: false

# Agree to pay for requests and bytes. A requester-pays bucket refuses every request without this.
requesterPays: false

# The store does not list in the order of UTF-8 bytes, so nodes sort its listings. Without this key a node starts
# to sort when it sees names out of order. Directory buckets of S3 Express need no key.
unorderedListing: false

# For s3://: the encryption of new objects whose writer names none: AES256, aws:kms or aws:kms:dsse.
# The id, alias or ARN of a KMS key may follow, as in aws:kms=alias/team. Empty: the bucket's default.
encryption: ""

# For s3://: the storage class of new objects, such as INTELLIGENT_TIERING. Empty: the store's default.
storageClass: ""
