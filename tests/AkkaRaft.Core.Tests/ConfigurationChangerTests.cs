using System.Collections.Immutable;
using AkkaRaft.Core.Membership;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>
/// Table-driven tests of configuration changes (dissertation, chapter 4). A configuration is written "voters|outgoing|learners", and "+"
/// marks a learner that is to be promoted.
/// </summary>
public class ConfigurationChangerTests
{
    [Theory]
    [InlineData("s1 s2 s3", "add s4", "s1 s2 s3||s4+")]
    [InlineData("s1 s2 s3", "learn s4", "s1 s2 s3||s4")]
    [InlineData("s1 s2 s3||s4", "promote s4", "s1 s2 s3||s4+")]
    [InlineData("s1 s2 s3||s4+", "promote s4", "s1 s2 s3||s4+")]
    [InlineData("s1 s2 s3||s4", "remove s4", "s1 s2 s3")]
    [InlineData("s1 s2 s3||s4+", "remove s4", "s1 s2 s3")]
    [InlineData("s1 s2 s3", "remove s3", "s1 s2")]
    [InlineData("s1 s2 s3", "move s3", "s1 s2 s3")]
    [InlineData("s1 s2 s3", "remove s3, add s4", "s1 s2||s4+")]
    [InlineData("s1 s2 s3", "add s4, add s5", "s1 s2 s3||s4+ s5+")]
    [InlineData("s1 s2 s3 s4 s5", "remove s4, remove s5", "s1 s2 s3")]
    [InlineData("s1 s2 s3 s4 s5 s6", "remove s1, remove s2, remove s3", "s4 s5 s6")]
    [InlineData("s1", "add s2, add s3", "s1||s2+ s3+")]
    public void Changes_lead_to_a_configuration(string from, string changes, string to)
    {
        var target = ConfigurationChanger.Apply(Parse(from), ParseChanges(changes), out var why);

        Assert.Equal("", why);
        Assert.Equal(to, Text(target!));
    }

    [Theory]
    [InlineData("s1 s2 s3", "", "it changes nothing")]
    [InlineData("s1 s2 s3", "add s3", "s3 is already a member")]
    [InlineData("s1 s2 s3||s4", "add s4", "s4 is already a member")]
    [InlineData("s1 s2 s3", "remove s4", "s4 is not a member; the members are s1, s2, s3")]
    [InlineData("s1 s2 s3", "promote s4", "s4 is not a member; the members are s1, s2, s3")]
    [InlineData("s1 s2 s3", "move s4", "s4 is not a member; the members are s1, s2, s3")]
    [InlineData("s1 s2 s3", "promote s3", "s3 is already a voter")]
    [InlineData("s1", "remove s1", "no voter would be left")]
    [InlineData("s1 s2||s3+", "remove s1, remove s2", "no voter would be left")]
    [InlineData("s1 s2 s3", "remove s3, add s3", "it names s3 more than once: make these changes one at a time")]
    public void Invalid_changes_are_refused_with_a_reason(string from, string changes, string why)
    {
        Assert.Null(ConfigurationChanger.Apply(Parse(from), ParseChanges(changes), out var said));
        Assert.Equal(why, said);
    }

    [Theory]
    [InlineData("s1 s2 s3", "s1 s2 s3||s4+", "s1 s2 s3||s4+")]
    [InlineData("s1 s2 s3||s4", "s1 s2 s3", "s1 s2 s3")]
    [InlineData("s1 s2 s3||s4", "s1 s2 s3 s4", "s1 s2 s3 s4|s1 s2 s3|")]
    [InlineData("s1 s2 s3", "s1 s2", "s1 s2|s1 s2 s3|")]
    [InlineData("s1 s2 s3", "s1 s2||s4+", "s1 s2|s1 s2 s3|s4+")]
    [InlineData("s1 s2 s3 s4 s5 s6", "s4 s5 s6", "s4 s5 s6|s1 s2 s3 s4 s5 s6|")]
    public void A_change_of_voters_goes_through_a_joint_configuration(string from, string to, string next)
    {
        var step = ConfigurationChanger.StepTowards(Parse(from), Parse(to));

        Assert.Equal(Text(Parse(next)), Text(step));
        Assert.Equal(step.IsJoint ? to : Text(step), Text(ConfigurationChanger.Leave(step)));
    }

    [Fact]
    public void A_leaving_member_keeps_its_address_and_incarnation_while_the_configuration_is_joint()
    {
        var current = Parse("s1 s2 s3", address: "there", incarnation: 7);
        var target = ConfigurationChanger.Apply(current, [new RemoveMember(S3)], out _)!;

        var joint = ConfigurationChanger.StepTowards(current, target);
        var left = ConfigurationChanger.Leave(joint);

        Assert.Equal(("there", 7), (joint.Addresses[S3], joint.Incarnations[S3]));
        Assert.Equal([S1, S2], left.Addresses.Keys);
        Assert.Equal([S1, S2], left.Incarnations.Keys);
    }

    [Fact]
    public void A_member_that_moves_keeps_its_incarnation_and_one_that_is_added_again_has_its_new_one()
    {
        var current = Parse("s1 s2 s3", address: "there", incarnation: 7);

        var moved = ConfigurationChanger.Apply(current, [new UpdateMember(S3, "elsewhere")], out _)!;
        Assert.Equal(("elsewhere", 7), (moved.Addresses[S3], moved.Incarnations[S3]));

        var removed = ConfigurationChanger.Apply(current, [new RemoveMember(S3)], out _)!;
        var added = ConfigurationChanger.Apply(removed, [new AddMember(S3, "here", 9, AsLearner: false)], out _)!;
        Assert.Equal(("here", 9), (added.Addresses[S3], added.Incarnations[S3]));
    }

    [Fact]
    public void In_every_change_the_majorities_of_consecutive_steps_overlap()
    {
        string[] configurations = ["s1", "s1 s2", "s1 s2 s3", "s2 s3 s4", "s4 s5", "s1 s3 s5", "s1 s2 s3 s4 s5", "s5"];
        foreach (var from in configurations)
        {
            foreach (var to in configurations)
            {
                var joint = ConfigurationChanger.StepTowards(Parse(from), Parse(to));
                AssertMeet(Parse(from), joint);
                AssertMeet(joint, ConfigurationChanger.Leave(joint));
            }
        }
    }

    /// <summary>Asserts that every quorum of one configuration overlaps every quorum of the other.</summary>
    private static void AssertMeet(ClusterConfiguration one, ClusterConfiguration other)
    {
        for (var set = 0; set < 1 << 5; set++)
        {
            var inside = Votes(set);
            var outside = Votes(~set);
            Assert.False(
                Quorum.Tally(one, inside) == VoteResult.Won && Quorum.Tally(other, outside) == VoteResult.Won,
                $"{one} and {other} decide apart");
        }
    }

    private static Dictionary<ServerId, bool> Votes(int set) =>
        Enumerable.Range(1, 5).Where(number => (set & (1 << (number - 1))) != 0).ToDictionary(S, _ => true);

    private static ClusterConfiguration Parse(string text, string? address = null, long incarnation = 0)
    {
        var parts = text.Split('|').Concat(["", ""]).Take(3).Select(Ids).ToArray();
        var learners = text.Split('|') is [_, _, var names] ? names.Split(' ', StringSplitOptions.RemoveEmptyEntries) : [];
        return new ClusterConfiguration(
            parts[0],
            parts[1],
            parts[2],
            address is null ? [] : parts[0].Select(id => KeyValuePair.Create(id, address)),
            learners.Where(name => name.EndsWith('+')).Select(name => new ServerId(name.TrimEnd('+'))),
            incarnation == 0 ? [] : parts[0].Select(id => KeyValuePair.Create(id, incarnation)));
    }

    private static ServerId[] Ids(string names) =>
        [.. names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => new ServerId(name.TrimEnd('+')))];

    private static ImmutableArray<MemberChange> ParseChanges(string changes) =>
    [
        .. changes.Split(", ", StringSplitOptions.RemoveEmptyEntries).Select(change => change.Split(' ')).Select(
            words => (MemberChange)(words[0] switch
            {
                "add" => new AddMember(new ServerId(words[1]), "", 0, AsLearner: false),
                "learn" => new AddMember(new ServerId(words[1]), "", 0, AsLearner: true),
                "promote" => new PromoteMember(new ServerId(words[1])),
                "move" => new UpdateMember(new ServerId(words[1]), "elsewhere"),
                _ => new RemoveMember(new ServerId(words[1])),
            })),
    ];

    private static string Text(ClusterConfiguration configuration)
    {
        var learners = configuration.Learners.Select(id => configuration.Promotable.Contains(id) ? $"{id}+" : id.Value);
        var (voters, outgoing) = (string.Join(" ", configuration.Voters), string.Join(" ", configuration.OutgoingVoters));
        var text = $"{voters}|{outgoing}|{string.Join(" ", learners)}";
        return text.EndsWith("||", StringComparison.Ordinal) ? text[..^2] : text;
    }
}
