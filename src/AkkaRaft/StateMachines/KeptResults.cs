using Akka.Actor;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.StateMachines;

/// <summary>The <see cref="ResultCache{TAnswer}"/> that the servers of an actor system share.</summary>
internal sealed class KeptResults : ExtensionIdProvider<KeptResults.Shared>
{
    /// <summary>How many times larger than the budget of answers it is. A result stays after its receipt, until the next command.</summary>
    private const int BudgetsPerCache = 2;

    private const string WhyDropped = "the request was sent again, and the server had dropped its large result to save memory";

    public static ResultCache<Answer> Of(ActorSystem system) => system.WithExtension<Shared, KeptResults>().Cache;

    public override Shared CreateExtension(ExtendedActorSystem system) => new(new ResultCache<Answer>(
        BudgetsPerCache * AnswerBudget.CapacityOfProcess,
        answer => answer is ResultAnswer { Result: { } result } ? result.SizeBytes : 0,
        answer => new NoResultAnswer(0, ((ResultAnswer)answer).Index, WhyDropped)));

    internal sealed record Shared(ResultCache<Answer> Cache) : IExtension;
}
