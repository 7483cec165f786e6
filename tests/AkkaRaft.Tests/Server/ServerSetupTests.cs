using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Server;
using AkkaRaft.Tests.Wire;

namespace AkkaRaft.Tests.Server;

/// <summary>What a server and its state machine share.</summary>
public sealed class ServerSetupTests
{
    private const int Rounds = 200_000;

    /// <summary>With a slot of its own, the state machine would write its marks to one that nobody has opened.</summary>
    [Fact]
    public async Task Two_threads_that_ask_at_once_get_the_same_mark()
    {
        var settings = StoredValues.Settings;
        var setups = Enumerable.Range(0, Rounds).Select(_ => new ServerSetup(settings)).ToList();
        using var start = new Barrier(participantCount: 2);

        // The thread that is ahead creates the slots and is slower, so the other one keeps catching up with it.
        var marks = await Task.WhenAll(AskAsync(), AskAsync());

        Assert.DoesNotContain(Enumerable.Range(0, Rounds), round => marks[0][round] != marks[1][round]);

        Task<List<MarkSlot>> AskAsync() => Task.Factory.StartNew(
            () =>
            {
                start.SignalAndWait();
                return setups.ConvertAll(setup => setup.Mark);
            },
            TaskCreationOptions.LongRunning);
    }
}
