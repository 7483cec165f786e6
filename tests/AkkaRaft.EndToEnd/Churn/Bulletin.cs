using System.Text.Json.Serialization;

namespace AkkaRaft.EndToEnd.Churn;

[JsonDerivedType(typeof(Post), "post")]
public abstract record BulletinCommand;

public sealed record Post(string Text) : BulletinCommand, IReturns<int>;

[JsonDerivedType(typeof(Quote), "quote")]
public abstract record BulletinQuery;

/// <summary>Returns the text twice, with a number between. So each number gets another answer.</summary>
public sealed record Quote(int Number) : BulletinQuery, IReturns<string>;

[JsonDerivedType(typeof(Posted), "posted")]
public abstract record BulletinEvent;

public sealed record Posted(string Text) : BulletinEvent;

/// <summary>A user's state machine whose answers and events are as large as its last command.</summary>
public sealed class Bulletin() : StateMachine<string, BulletinCommand, BulletinQuery>("")
{
    public override (string, object?) Apply(string state, BulletinCommand command)
    {
        var text = ((Post)command).Text;
        Publish(new Posted(text));
        return (text, text.Length);
    }

    public override object? Query(string state, BulletinQuery query) => $"{state}{((Quote)query).Number}{state}";
}
