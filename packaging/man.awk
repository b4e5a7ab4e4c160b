# Turns the command reference into man pages: "## cachectl node drain" and its help become FOLDER/cachectl-node-drain.1.
/^## / { name = $2 == "cachectl" ? substr($0, 4) : ""; gsub(/ /, "-", name) }
name == "" { next }
/^```/ {
  if (isHelp) write()
  isHelp = !isHelp; summary = text = ""
  next
}
isHelp {
  if (summary == "" && /^[A-Z]/ && !/^Usage:/) { summary = $0; sub(/\.( .*)?$/, "", summary) }
  gsub(/\\/, "\\e"); gsub(/-/, "\\-")
  text = text (/^(Examples|Commands):$/ ? ".SH " toupper(substr($0, 1, 8)) "\n.nf" : "\\&" $0) "\n"
}

function write(page) {
  page = folder "/" name ".1"
  printf ".TH %s 1 %s \"Blockring %s\"\n.SH NAME\n%s \\- %s\n", toupper(name), date, version, name, summary >page
  printf ".SH DESCRIPTION\n.nf\n%s.SH SEE ALSO\ncachectl(1), /opt/blockring/docs\n", text >page
  close(page)
}
