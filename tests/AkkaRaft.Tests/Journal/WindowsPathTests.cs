using AkkaRaft.FileSystem;

namespace AkkaRaft.Tests.Journal;

/// <summary>The paths that are passed to Windows for a rename or a measurement.</summary>
public sealed class WindowsPathTests
{
    [Theory]
    [InlineData(@"C:\", @"\\?\C:\")]
    [InlineData(@"C:\mounted\data", @"\\?\C:\mounted\data\")]
    [InlineData(@"\\server\share", @"\\?\UNC\server\share\")]
    [InlineData(@"\\?\C:\data\", @"\\?\C:\data\")]
    [InlineData(@"\\.\C:\data", @"\\.\C:\data\")]
    public void A_directory_is_named_itself_and_not_by_its_drive(string directory, string passed) =>
        Assert.Equal(passed, WindowsPath.ExtendedDirectory(directory));
}
