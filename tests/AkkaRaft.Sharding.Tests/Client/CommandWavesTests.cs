using AkkaRaft.Client;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Client;

namespace AkkaRaft.Sharding.Tests.Client;

public sealed class CommandWavesTests
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(1);

    private readonly CommandWaves _waves = new(MaxDelay);

    [Fact]
    public void A_few_commands_under_way_hold_back_no_other()
    {
        Send(CommandWaves.MinGroups - 1);

        Assert.Equal(Hold(1), _waves.TakeIfDue(Start));
    }

    [Fact]
    public void Callers_who_come_back_wait_for_three_quarters_of_their_wave_and_keep_their_order()
    {
        var wave = Send(64);

        End(wave[..47]);
        var next = Hold(47);
        Assert.Empty(_waves.TakeIfDue(Start));

        End(wave[47..48]);
        next.AddRange(Hold(1));
        Assert.Equal(next, _waves.TakeIfDue(Start));
    }

    [Fact]
    public void A_command_leaves_when_the_last_wave_has_almost_ended_even_if_no_caller_comes_back()
    {
        var wave = Send(64);
        var next = Hold(1);

        End(wave[CommandWaves.MinGroups..]);
        Assert.Empty(_waves.TakeIfDue(Start));

        End(wave[..1]);
        Assert.Equal(next, _waves.TakeIfDue(Start));
    }

    [Fact]
    public void Commands_that_hang_hold_back_others_only_once_and_only_for_the_delay()
    {
        Send(64);
        var next = Hold(1);

        Assert.Empty(_waves.TakeIfDue(Start + (MaxDelay / 2)));
        Assert.Equal(MaxDelay / 2, _waves.TimeLeft(Start + (MaxDelay / 2)));
        Assert.Equal(next, _waves.TakeIfDue(Start + MaxDelay));
        Assert.Equal(Hold(1), _waves.TakeIfDue(Start + MaxDelay));
    }

    [Fact]
    public void Many_commands_in_a_few_slow_groups_hold_back_no_other()
    {
        Hold(100, groups: CommandWaves.MinGroups - 1);
        Assert.Equal(100, _waves.TakeIfDue(Start).Count);

        Assert.Equal(Hold(1), _waves.TakeIfDue(Start));
    }

    [Fact]
    public void Groups_that_are_stuck_hold_back_no_further_wave_until_they_answer()
    {
        var later = Start + MaxDelay;
        var stuck = Send(10);
        Assert.Equal(Hold(10), _waves.TakeIfDue(later));
        Assert.Equal(Hold(1), _waves.TakeIfDue(later));

        End(stuck);
        Assert.Equal(Hold(10), _waves.TakeIfDue(later));
        Hold(1);
        Assert.Empty(_waves.TakeIfDue(later));
    }

    [Fact]
    public void A_full_wave_leaves_however_many_commands_are_under_way()
    {
        Send(10_000);
        Hold(CommandWaves.MaxHeld - 1);
        Assert.Empty(_waves.TakeIfDue(Start));

        Hold(1);
        Assert.Equal(CommandWaves.MaxHeld, _waves.TakeIfDue(Start).Count);
    }

    private static void End(List<Call> commands) => commands.ForEach(command => command.Fail(cause: null));

    private List<Call> Send(int count)
    {
        var wave = Hold(count);
        Assert.Equal(wave, _waves.TakeIfDue(Start));
        return wave;
    }

    private List<Call> Hold(int count, int groups = 64)
    {
        var request = new ProposeRequest(new Command(1, "", Array.Empty<byte>()));
        var commands = Enumerable.Range(0, count).Select(number => new Call(request) { Group = number % groups }).ToList();
        commands.ForEach(_waves.Hold);
        return commands;
    }
}
