#!/usr/bin/env pwsh
# Runs a three-node cluster on this machine. Builds the program first if it is missing or out of date.
# --precompile builds it for faster starts. All other arguments, such as --tls, are passed to `akkaraft cluster`; see --help.
$ErrorActionPreference = 'Stop'
$name = if ($IsWindows -or $env:OS -eq 'Windows_NT') { 'akkaraft.exe' } else { 'akkaraft' }
$output = Join-Path $PSScriptRoot 'src/AkkaRaft.Node/bin/Release/net10.0'
$program = Join-Path $output $name
$precompile = $args -contains '--precompile'
$arguments = @($args | Where-Object { "$_" -ne '--precompile' })

if ($args -contains '--help' -or $args -contains '-h') {
    "The script's own option:"
    '  --precompile  Build a minute longer, so that nodes start about twice as fast. It has an effect only on Linux x64.'
    ''
}

# A script shares its location with the shell that calls it, so the location is restored at the end.
Push-Location -LiteralPath $PSScriptRoot
try {
    $stale = $true
    if ((Test-Path $program) -and $precompile -eq (Test-Path (Join-Path $output 'precompiled'))) {
        $built = (Get-Item $program).LastWriteTimeUtc
        $stale = $null -ne (Get-ChildItem -Path src, Directory.* -Recurse -File `
            -Include *.cs, *.csproj, *.props, *.targets, *.proto, *.conf, *.js, *.css, *.html |
            Where-Object { $_.FullName -notmatch '[\\/](bin|obj)[\\/]' -and $_.LastWriteTimeUtc -gt $built } | Select-Object -First 1)
    }

    if ($stale) {
        [Console]::Error.WriteLine('Building akkaraft. The first build takes a minute or two ...')
        $compileAhead = if ($precompile) { 'true' } else { 'false' }
        # The compiler runs too briefly to gain from profiling itself, which costs a fifth of the build. The nodes keep their setting.
        $tieredPgo = $env:DOTNET_TieredPGO
        try {
            $env:DOTNET_TieredPGO = '0'
            dotnet build src/AkkaRaft.Node -c Release -nologo -v minimal "-p:CompileAhead=$compileAhead"
        }
        finally {
            $env:DOTNET_TieredPGO = $tieredPgo
        }
        if ($LASTEXITCODE -ne 0) { exit $LASTEXITCODE }
        (Get-Item $program).LastWriteTimeUtc = [DateTime]::UtcNow
    }

    & $program cluster @arguments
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
