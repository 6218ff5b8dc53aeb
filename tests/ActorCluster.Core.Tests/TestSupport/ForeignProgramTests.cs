using System.ComponentModel;
using System.Diagnostics;
using Xunit;

namespace ActorCluster.Core.Tests.TestSupport;

public sealed class ForeignProgramTests
{
    [Fact]
    public void An_undeclared_program_is_refused() =>
        Assert.Contains("[FactNeeding(\"git\")]", Assert.Throws<InvalidOperationException>(() => ForeignProgram.Command("git")).Message);

    [FactNeeding("git")]
    public void An_installed_program_cannot_be_started_by_its_name() => Assert.Throws<Win32Exception>(() => Process.Start("git"));

    [FactNeeding("git")]
    public void A_declaration_allows_only_its_own_program()
    {
        Assert.True(File.Exists(ForeignProgram.Command("git").FileName));
        Assert.Throws<InvalidOperationException>(() => ForeignProgram.Command("etcdctl"));
    }
}
