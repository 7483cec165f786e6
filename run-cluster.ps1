#!/usr/bin/env pwsh
# Runs a three-node cluster on this machine. Builds the program first if it is missing or out of date.
# All arguments, such as --tls, are passed to `akkaraft cluster`; see --help.
$ErrorActionPreference = 'Stop'
$name = if ($IsWindows -or $env:OS -eq 'Windows_NT') { 'akkaraft.exe' } else { 'akkaraft' }
$output = Join-Path $PSScriptRoot 'src/AkkaRaft.Node/bin/Release/net10.0'
$program = Join-Path $output $name

# A script shares its location with the shell that calls it, so the location is restored at the end.
Push-Location -LiteralPath $PSScriptRoot
try {
    $stale = $true
    if (Test-Path $program) {
        $built = (Get-Item $program).LastWriteTimeUtc
        $stale = $null -ne (Get-ChildItem -Path src, build, Directory.* -Recurse -File `
            -Include *.cs, *.csproj, *.props, *.targets, *.proto, *.conf, *.js, *.css, *.html |
            Where-Object { $_.FullName -notmatch '[\\/](bin|obj)[\\/]' -and $_.LastWriteTimeUtc -gt $built } | Select-Object -First 1)
    }

    if ($stale) {
        [Console]::Error.WriteLine('Building akkaraft. The first build takes a minute or two ...')
        # The compiler runs too briefly to gain from profiling itself, which costs a fifth of the build. The nodes keep their setting.
        $tieredPgo = $env:DOTNET_TieredPGO
        try {
            $env:DOTNET_TieredPGO = '0'
            dotnet build src/AkkaRaft.Node -c Release -nologo -v minimal
        }
        finally {
            $env:DOTNET_TieredPGO = $tieredPgo
        }
        if ($LASTEXITCODE -ne 0) { exit $LASTEXITCODE }
        (Get-Item $program).LastWriteTimeUtc = [DateTime]::UtcNow
    }

    & $program cluster @args
}
catch {
    # Without this block, the exit below would hide an error such as a missing `dotnet`.
    [Console]::Error.WriteLine($_)
    $LASTEXITCODE = 1
}
finally {
    Pop-Location

    # After Ctrl-C, PowerShell runs only this block, and would otherwise exit with 0.
    exit $LASTEXITCODE
}
