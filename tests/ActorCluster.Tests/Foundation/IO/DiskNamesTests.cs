using Xunit;

namespace ActorCluster.Tests.IO;

public sealed class DiskNamesTests
{
    private int _attempts;

    [Fact]
    public void A_change_is_repeated_until_the_other_program_has_closed_the_file()
    {
        DiskNames.RetryWhileInUse(() => SharingViolation.ThrowIf(++_attempts < 3));

        Assert.Equal(3, _attempts);
    }

    [Fact, Long]
    public void A_file_that_stays_open_fails_the_change() =>
        Assert.Throws<IOException>(() => DiskNames.RetryWhileInUse(() => SharingViolation.ThrowIf(isHeld: true)));

    [Fact]
    public void Another_failure_is_not_repeated()
    {
        Assert.Throws<IOException>(() => DiskNames.RetryWhileInUse(() => throw new IOException($"failure {++_attempts} of the disk")));

        Assert.Equal(1, _attempts);
    }
}
