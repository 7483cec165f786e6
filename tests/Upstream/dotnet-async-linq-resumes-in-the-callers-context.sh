#!/usr/bin/env bash
# .NET 10 (seen on 10.0.12): the built-in ToListAsync and AnyAsync resume in their caller's synchronization context.
#
# Guess: like the same methods of System.Linq.Async, which they replace, they never use that context.
# Seen: each posts to the context once, although the caller and the source both use ConfigureAwait(false). System.Linq.Async 4.1.1 does not.
# Why it matters: a library that moves to the built-in methods compiles unchanged, but now depends on its caller's thread.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
  <ItemGroup><PackageReference Include="System.Linq.Async" Version="[4.1.1]" Aliases="package" /></ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
extern alias package;
using Package = package::System.Linq.AsyncEnumerable;

await CountAsync("package ToListAsync", async items => await Package.ToListAsync(items).ConfigureAwait(false));
await CountAsync("package AnyAsync", async items => await Package.AnyAsync(items).ConfigureAwait(false));
await CountAsync("built-in ToListAsync", async items => await items.ToListAsync().ConfigureAwait(false));
await CountAsync("built-in AnyAsync", async items => await items.AnyAsync().ConfigureAwait(false));

static async Task CountAsync(string name, Func<IAsyncEnumerable<int>, Task> read)
{
    var arrived = new TaskCompletionSource();
    var context = new CountingContext();
    SynchronizationContext.SetSynchronizationContext(context);
    var reading = read(OneItemAfter(arrived.Task));
    SynchronizationContext.SetSynchronizationContext(null);
    arrived.SetResult();
    await reading;
    Console.WriteLine($"{name}: {context.Posts}");
}

static async IAsyncEnumerable<int> OneItemAfter(Task arrived)
{
    await arrived.ConfigureAwait(false);
    yield return 1;
}

internal sealed class CountingContext : SynchronizationContext
{
    public int Posts;

    public override void Post(SendOrPostCallback callback, object state)
    {
        Interlocked.Increment(ref Posts);
        base.Post(callback, state);
    }
}
CSHARP
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
package ToListAsync: 0
package AnyAsync: 0
built-in ToListAsync: 1
built-in AnyAsync: 1
EXPECTED
