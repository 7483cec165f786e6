using AkkaRaft.Client;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Client;

namespace AkkaRaft.Sharding.Tests.Client;

public sealed class CommandBatcherTests
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(1);

    private readonly CommandBatcher _batcher = new(MaxDelay);

    [Fact]
    public void A_few_commands_in_progress_hold_back_no_other()
    {
        Send(CommandBatcher.MinGroups - 1);

        Assert.Equal(Hold(1), _batcher.TakeIfDue(Start));
    }

    [Fact]
    public void Callers_who_come_back_wait_for_three_quarters_of_their_batch_and_keep_their_order()
    {
        var batch = Send(64);

        End(batch[..47]);
        var next = Hold(47);
        Assert.Empty(_batcher.TakeIfDue(Start));

        End(batch[47..48]);
        next.AddRange(Hold(1));
        Assert.Equal(next, _batcher.TakeIfDue(Start));
    }

    [Fact]
    public void A_command_leaves_when_the_last_batch_has_almost_ended_even_if_no_caller_comes_back()
    {
        var batch = Send(64);
        var next = Hold(1);

        End(batch[CommandBatcher.MinGroups..]);
        Assert.Empty(_batcher.TakeIfDue(Start));

        End(batch[..1]);
        Assert.Equal(next, _batcher.TakeIfDue(Start));
    }

    [Fact]
    public void Commands_that_hang_hold_back_others_only_once_and_only_for_the_delay()
    {
        Send(64);
        var next = Hold(1);

        Assert.Empty(_batcher.TakeIfDue(Start + (MaxDelay / 2)));
        Assert.Equal(MaxDelay / 2, _batcher.TimeLeft(Start + (MaxDelay / 2)));
        Assert.Equal(next, _batcher.TakeIfDue(Start + MaxDelay));
        Assert.Equal(Hold(1), _batcher.TakeIfDue(Start + MaxDelay));
    }

    [Fact]
    public void Many_commands_in_a_few_slow_groups_hold_back_no_other()
    {
        Hold(100, groups: CommandBatcher.MinGroups - 1);
        Assert.Equal(100, _batcher.TakeIfDue(Start).Count);

        Assert.Equal(Hold(1), _batcher.TakeIfDue(Start));
    }

    [Fact]
    public void Groups_that_are_stuck_hold_back_no_further_batch_until_they_answer()
    {
        var later = Start + MaxDelay;
        var stuck = Send(10);
        Assert.Equal(Hold(10), _batcher.TakeIfDue(later));
        Assert.Equal(Hold(1), _batcher.TakeIfDue(later));

        End(stuck);
        Assert.Equal(Hold(10), _batcher.TakeIfDue(later));
        Hold(1);
        Assert.Empty(_batcher.TakeIfDue(later));
    }

    [Fact]
    public void A_full_batch_leaves_however_many_commands_are_in_progress()
    {
        Send(10_000);
        Hold(CommandBatcher.MaxHeld - 1);
        Assert.Empty(_batcher.TakeIfDue(Start));

        Hold(1);
        Assert.Equal(CommandBatcher.MaxHeld, _batcher.TakeIfDue(Start).Count);
    }

    private static void End(List<Call> commands) => commands.ForEach(command => command.Fail(cause: null));

    private List<Call> Send(int count)
    {
        var batch = Hold(count);
        Assert.Equal(batch, _batcher.TakeIfDue(Start));
        return batch;
    }

    private List<Call> Hold(int count, int groups = 64)
    {
        var request = new ProposeRequest(new Command(1, "", Array.Empty<byte>()));
        var commands = Enumerable.Range(0, count).Select(number => new Call(request) { Group = number % groups }).ToList();
        commands.ForEach(_batcher.Hold);
        return commands;
    }
}
