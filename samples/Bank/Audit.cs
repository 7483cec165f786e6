using AkkaRaft;

// Replays the archived log with the bank's own class. It needs no cluster, and changes no file.
internal static class Audit
{
    public static async Task PrintAsync(string backups, string account)
    {
        await using var replay = await RaftReplay.OpenAsync(backups, () => new Bank());
        var before = replay.Query(new Balance(account));
        foreach (var step in replay.Steps())
        {
            var after = replay.Query(new Balance(account));
            if (after != before)
            {
                Console.WriteLine($"{step}. {account} has {after}.");
            }

            before = after;
        }
    }
}
