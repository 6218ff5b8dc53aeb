using ActorCluster.Core.Formats;
using ActorCluster.Machine;
using Xunit;

namespace ActorCluster.Tests.Runtime;

public sealed class ReleasesTests
{
    [Fact]
    public void The_minor_number_of_the_version_is_the_log_format() => Assert.True(
        Version.Parse(Releases.Own.Split('-', '+')[0]).Minor == LogFormat.Known,
        $"The log format is {LogFormat.Known}, but the version is {Releases.Own}. Change Version in Directory.Build.props.");

    [Fact]
    public void The_long_tier_runs_the_programs_of_the_previous_release() => Assert.True(
        Version.Parse(Packages.LastRelease.Version).Minor >= LogFormat.Known - 1,
        $"The version is {Releases.Own}. Name the release before it in {nameof(Packages.LastRelease)}.");
}
