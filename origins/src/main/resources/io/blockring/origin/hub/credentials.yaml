# For hf://: file with a token of the Hub, permissions 0600 or 0640. The node reads it again when it changes.
# Empty: the node asks without a token, and has the lowest rate limit.
tokenFile: ""
