using AkkaRaft.Soak;

return await SoakCommand.RunAsync(args);
