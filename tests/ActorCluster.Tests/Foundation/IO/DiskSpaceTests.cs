using Xunit;

namespace ActorCluster.Tests.IO;

public sealed class DiskSpaceTests
{
    [Fact]
    public void A_path_needs_no_drive_letter_at_its_start() =>
        Assert.True(DiskSpace.Of((OperatingSystem.IsWindows() ? @"\\?\" : "") + Path.GetTempPath())?.TotalBytes > 0);

    [Fact]
    public void The_folder_itself_is_measured_and_not_the_root_of_its_path() =>
        Assert.Null(DiskSpace.Of(Path.Combine(Path.GetTempPath(), $"missing-{Guid.NewGuid():N}")));
}
