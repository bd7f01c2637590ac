// The numbers of the dialogs and controls in resources.rc. The controls of each page of the setup are consecutive.
#pragma once

#define IDD_SETUP 1
#define IDD_STATUS 2
#define IDD_FORM 3

#define IDC_HEADLINE 100
#define IDC_EXPLANATION 101
#define IDC_ERROR 102
#define IDC_SERVER_LABEL 103
#define IDC_SERVER 104
#define IDC_USER_LABEL 105
#define IDC_USER 106
#define IDC_PASSWORD_LABEL 107
#define IDC_PASSWORD 108
#define IDC_CODE_LABEL 109
#define IDC_CODE 110
#define IDC_TENANT_LABEL 111
#define IDC_TENANT 112
#define IDC_DISK_LABEL 113
#define IDC_DISK 114
#define IDC_FOLDER_LABEL 115
#define IDC_FOLDER 116
#define IDC_BROWSE 117
#define IDC_BACK 118
#define IDC_PICTURE 119
#define IDC_TOGGLE 120
#define IDC_PROGRESS_BAR 121
#define IDC_PROGRESS 122
#define IDC_FOLDERS 123
#define IDC_TABS 124
#define IDC_NOTE 125
#define IDC_ROWS 126
#define IDC_DETAIL 127
#define IDC_RESTORE 128
#define IDC_DELETE 129
#define IDC_ADD 130
#define IDC_SHOW 131
#define IDC_UPLOAD 132
#define IDC_UPLOAD_ALL 133
#define IDC_MANAGED 134
#define IDC_MANAGE 135
#define IDC_RETRY 136
#define IDC_SIGN_IN 137
#define IDC_LIMIT 138
#define IDC_FIELDS 140   // a label and an input for each
#define IDC_ACTIONS 150  // a button for each
