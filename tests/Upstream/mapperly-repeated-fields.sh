#!/usr/bin/env bash
# Mapperly: a mapping of our own is silently not used for the items of a collection without nullable annotations, such as a repeated field
# of protoc's classes.
#
# Workaround: the mapping of ClientMessage that is written out in src/AkkaRaft/Wire/ProtoReader.cs.
source "$(dirname "$0")/common.sh"

build Riok.Mapperly <<'CSHARP'
var team = Teams.Map(new Source());
Console.WriteLine($"property: {team.Leader.Value}");
Console.WriteLine($"item: {team.Members[0].Value}");

record struct Name(string Value);
record Team(Name Leader, IReadOnlyList<Name> Members);

[Riok.Mapperly.Abstractions.Mapper]
static partial class Teams
{
    public static partial Team Map(Source source);
    private static Name Upper(string name) => new(name.ToUpperInvariant());
}

#nullable disable
class Source
{
    public string Leader => "node1";
    public List<string> Members => ["node1"];
}
CSHARP
run >seen
expect <<'EXPECTED'
control  property: NODE1
surprise item: node1
EXPECTED
