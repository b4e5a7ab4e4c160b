# For directories: also follow symbolic links that leave their own folder but stay in the volume, as those of a
# Hugging Face cache do. Anyone who may write in a folder can then lead that folder's keys to all files of the volume.
upwardLinks: false
