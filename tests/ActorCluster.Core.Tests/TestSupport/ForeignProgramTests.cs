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

    [Fact]
    public void A_shell_is_refused_to_a_test_that_also_runs_on_Windows()
    {
        Assert.Throws<Win32Exception>(() => Process.Start("sh", ["-c", ":"]));
        Assert.Contains("[FactNeeding(\"unix\")]", Assert.Throws<InvalidOperationException>(() => ForeignProgram.Command("sh")).Message);
    }

    [FactNeeding("unix")]
    public void Unix_does_not_imply_Linux() => Assert.Throws<InvalidOperationException>(() => ForeignProgram.Require("linux"));

    [FactNeeding("linux")]
    public void Linux_implies_Unix() => Assert.True(File.Exists(ForeignProgram.PathOf("sh")));
}
